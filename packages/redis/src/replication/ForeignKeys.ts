/**
 * Reports a key below `redis/` that is not part of the journal. The running owner does not notice it, but no replica
 * will take over, so the operator must hear of it long before that.
 */
import type { DistKv, ReadError } from "@distkv/core"
import { Effect } from "effect"
import { foreignKey, foreignRanges, isJournalKey } from "./Layout.ts"

const searchMs = 2000

export class ForeignKeys {
  problem: string | null = null
  readonly #kv: DistKv["Service"]
  readonly #now: () => number
  #searched = { at: -Infinity, revision: 0 }

  constructor(kv: DistKv["Service"], now: () => number) {
    this.#kv = kv
    this.#now = now
  }

  /** Call it regularly with the store's revision. A search that fails is repeated, and the node reports its cause. */
  check(revision: number): Effect.Effect<unknown> {
    if (revision === this.#searched.revision || this.#now() - this.#searched.at < searchMs) return Effect.void
    this.#searched.at = this.#now()
    return Effect.catch(this.#search(revision), ({ message }) => Effect.logDebug(message))
  }

  readonly #search = Effect.fnUntraced(
    function*(this: ForeignKeys, revision: number): Effect.fn.Return<void, ReadError> {
      const options = { limit: 1, keysOnly: true, consistency: "stale", timeout: 100 } as const
      const pages = yield* Effect.forEach(foreignRanges, (range) => this.#kv.list({ ...range, ...options }))
      const found = pages.flatMap(({ entries }) => entries).find(({ key }) => !isJournalKey(key))
      const earlier = this.problem
      this.problem = found === undefined ? null : foreignKey(found.key).message
      this.#searched.revision = revision
      if (this.problem === null || this.problem === earlier) return
      yield* Effect.logError(`Redis will stop at the next change of its owner, because ${this.problem}`)
    }
  )
}
