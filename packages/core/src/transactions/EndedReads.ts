/**
 * Keeps a transaction from seeing a key whose time had passed when it was called (I310). Its later reads are at a
 * revision, where such a key may still be, and a run that writes nothing has no commit to notice that.
 *
 * A read of the present has the ended keys deleted that it meets. What was read like that needs no check in later runs,
 * so keys that end or are deleted during the call cannot keep it running again.
 */
import { Effect } from "effect"
import type { CallOptions, ListOptions } from "../DistKv.ts"
import type { Compacted, ReadError } from "../DistKvError.ts"
import { maxWideTxnOperations } from "../domain/Command.ts"
import type { Entry } from "../domain/Entry.ts"
import { isWithin, type KeyInterval } from "../domain/KeyInterval.ts"
import { outsideOfRun } from "../requests/slips/FiberCalls.ts"
import type { Deadline } from "./Deadline.ts"
import { findAsked } from "./Listing.ts"
import type { Store } from "./RevisionReader.ts"
import { repeatIfShed } from "./ShedCalls.ts"

type Failure = ReadError | Compacted

export class EndedReads {
  private readonly kv: Store
  private readonly deadline: Deadline
  private readonly clearKeys = new Set<string>()
  private readonly clearRanges: Array<KeyInterval> = []
  private hasFoundAny = false

  constructor(kv: Store, deadline: Deadline) {
    this.kv = kv
    this.deadline = deadline
  }

  /** Returns the revision from which the run must begin again, if one of these entries may have ended and is gone. */
  check(entries: ReadonlyArray<Entry | null>, range?: ListOptions): Effect.Effect<number | undefined, Failure> {
    const doubtful = entries.filter((entry): entry is Entry => entry !== null && this.isDoubtful(entry))
    return doubtful.length === 0 ? Effect.undefined : Effect.gen(() => this.readPresent(doubtful, range))
  }

  /** An entry that has changed since has no time left to show. A deletion looks the same, so that counts only once. */
  private isDoubtful({ expiresInMs, key, ttl }: Entry): boolean {
    return ttl !== undefined && (expiresInMs === 0 || (expiresInMs === undefined && !this.hasFoundAny)) &&
      !this.clearKeys.has(key) && !this.clearRanges.some((range) => isWithin(range, key))
  }

  private *readPresent(
    doubtful: ReadonlyArray<Entry>,
    range: ListOptions | undefined
  ): Effect.fn.Return<number | undefined, Failure> {
    for (let first = 0; first < doubtful.length; first += maxWideTxnOperations) {
      const some = doubtful.slice(first, first + maxWideTxnOperations)
      const { entries, revision } = yield* this.send((options) => this.kv.getMany(some.map(({ key }) => key), options))
      if (entries.every((entry, i) => entry?.createRevision === some[i]!.createRevision)) continue
      this.hasFoundAny = true
      for (const { key } of some) this.clearKeys.add(key)
      if (range === undefined) return revision
      // The count makes it look at the whole range, whose other pages the run may read too.
      const { from, prefix, to } = range
      const counting = { from, prefix, to, count: true, keysOnly: true, limit: 1 }
      const page = yield* this.send((options) => this.kv.list({ ...counting, ...options }))
      this.clearRanges.push(findAsked(counting)!)
      return page.revision
    }
    return undefined
  }

  private send<A>(call: (options: CallOptions) => Effect.Effect<A, Failure>): Effect.Effect<A, Failure> {
    return repeatIfShed(this.deadline, () => outsideOfRun(call({ timeout: this.deadline.timeout() })))
  }
}
