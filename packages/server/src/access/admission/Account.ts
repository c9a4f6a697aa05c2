/** The share of one credential on this node: its holdings in each pool, and its time on the event loop. */
import { Overloaded, type Unauthorized } from "@distkv/core"
import type { Pools, Resource } from "./Limits.ts"
import type { Pool, Standing } from "./Pool.ts"
import { TimeSlices } from "./TimeSlices.ts"

/** A link in an account's list of tickets that a revocation ends. A `Set` would keep answered calls alive for long. */
export interface Revocable {
  previous: Revocable | null
  next: Revocable | null
  onRevoked: ((reason: Unauthorized) => void) | null
}

/** The watches of a credential get about this many progress messages a second, … */
const progressPerSecond = 1000
/** … but each gets one at least this often if it asks. Clients take five seconds of silence for a dead node. */
const slowestProgressMs = 3000

export class Account {
  readonly name: string
  readonly standing: Standing
  readonly pools: Pools
  /** By the index of the pool. */
  readonly held: Array<number>
  readonly slices: TimeSlices = new TimeSlices()
  /** The number of its watches that ask for progress. */
  progressWatches = 0
  readonly #refusals = new Map<Pool, Overloaded>()
  #first: Revocable | null = null

  constructor(name: string, standing: Standing, pools: Pools) {
    this.name = name
    this.standing = standing
    this.pools = pools
    this.held = Object.keys(pools).map(() => 0)
  }

  /** The pause between progress messages for a watch that asks for `askedMs`. */
  paceProgress(askedMs: number): number {
    return Math.max(askedMs, Math.min(slowestProgressMs, Math.floor(this.progressWatches * 1000 / progressPerSecond)))
  }

  /** The error for a request that does not fit. It is cached, because floods get thousands of them. */
  refusal(resource: Resource): Overloaded {
    const pool = this.pools[resource]
    let refusal = this.#refusals.get(pool)
    if (refusal === undefined) {
      const message = `this node has too many ${pool.what} for ${this.name}; try again later, or at another node`
      this.#refusals.set(pool, refusal = new Overloaded({ message, reason: "quota", retryAfterMs: 1000 }))
    }
    return refusal
  }

  /** Tells the requests in progress that the credential has ended. */
  revoke(reason: Unauthorized): void {
    const all: Array<Revocable> = []
    for (let one = this.#first; one !== null; one = one.next) all.push(one)
    for (const one of all) this.slices.run(() => one.onRevoked?.(reason))
  }

  link(one: Revocable): void {
    one.next = this.#first
    if (this.#first !== null) this.#first.previous = one
    this.#first = one
  }

  unlink(one: Revocable): void {
    if (one.previous === null) this.#first = one.next
    else one.previous.next = one.next
    if (one.next !== null) one.next.previous = one.previous
    one.previous = one.next = null
  }
}
