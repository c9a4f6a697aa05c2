/**
 * One limit, shared between credentials.
 *
 * A credential may hold at most as much as it leaves free. One alone gets half of the limit, two get a third each, and
 * there is room for the next one. This needs no configured shares, and no list of the credentials that may come.
 */

/** `anonymous` stands for all callers without a valid credential together. */
export type Standing = "admin" | "credential" | "anonymous"

/** The part of each limit that only admins can use. */
const reserveShare = 1 / 8
/** The part that anonymous callers can use. */
const anonymousShare = 1 / 16
/** A credential may hold this many times the free space if refusing it would cut its connection, or cost it a lock. */
const lenience = 3

export class Pool {
  /** Its place in the counts of accounts and tickets. */
  readonly index: number
  /** The things that it counts, for messages. */
  readonly what: string
  readonly limit: number
  /**
   * - `shared`: by the rule above.
   * - `elastic`: the same, but a single item may exceed the limit. Otherwise a low limit would make a value unreadable.
   * - `firstCome`: without shares.
   */
  readonly mode: "shared" | "elastic" | "firstCome"
  /** The most that the process can hold, which may be below the limit. It shrinks no share until it is reached. */
  readonly capacity: number
  used = 0

  constructor(index: number, what: string, limit: number, mode: Pool["mode"], capacity: number = Infinity) {
    this.index = index
    this.what = what
    this.limit = limit
    this.mode = mode
    this.capacity = capacity
  }

  /** True if a credential that holds `held` may take `amount` more. */
  allows(standing: Standing, held: number, amount: number, isLenient: boolean): boolean {
    const { limit, mode, used } = this
    if (used + amount > this.capacity * (standing === "admin" ? 1 : 1 - reserveShare)) return false
    if (mode === "firstCome") return used + amount <= limit
    const free = limit - used - amount - (standing === "admin" ? 0 : limit * reserveShare)
    if (standing === "anonymous") return free >= 0 && held + amount <= limit * anonymousShare
    if (held > 0) return held + amount <= (isLenient ? lenience * free : free)
    return free >= 0 || (used === 0 && (amount <= limit || mode === "elastic"))
  }
}
