/** A queue of contenders that a watch keeps current. Entering and leaving cost the same at any length. */
import type { Contender } from "../../DistKvRecipes.ts"
import { holderCount, inTurn, type Queued, toContender } from "../Contenders.ts"
import type { Update } from "../Follow.ts"

/** The end of a wait: the contender holds, or its entry is gone. */
export type Verdict = "holds" | "gone"

export class FollowedQueue {
  /** The positions of the holders, by key. */
  readonly holders: Map<string, number> = new Map()
  private readonly prefix: string
  /** By key, first to last. */
  private contenders = new Map<string, Queued>()
  private revision = 0
  private highestToken = 0

  constructor(prefix: string) {
    this.prefix = prefix
  }

  apply({ deleted, entries, isReset, revision }: Update): void {
    const { contenders, holders, prefix } = this
    this.revision = revision
    if (isReset) contenders.clear()
    for (const key of deleted) contenders.delete(key)
    let isSorted = true
    for (const entry of entries) {
      const contender = toContender(prefix, entry)
      contenders.delete(entry.key)
      if (contender === null) continue
      contenders.set(entry.key, contender)
      isSorted &&= contender.token > this.highestToken
      this.highestToken = Math.max(this.highestToken, contender.token)
    }
    // Only the initial entries, a changed one, and several of one txn can be out of order.
    if (!isSorted) this.contenders = new Map([...contenders].sort(([, a], [, b]) => inTurn(a, b)))
    const count = holderCount(this.contenders.values())
    holders.clear()
    for (const key of this.contenders.keys()) {
      if (holders.size === count) break
      holders.set(key, holders.size)
    }
  }

  /** Null if the contender must wait on. */
  judge({ key, token }: Contender, isExclusive: boolean): Verdict | null {
    if (this.revision < token) return null
    if (this.contenders.get(key)?.token !== token) return "gone"
    const position = this.holders.get(key)
    // The value of a candidate may look like that of a semaphore.
    return position === 0 || (position !== undefined && !isExclusive) ? "holds" : null
  }
}
