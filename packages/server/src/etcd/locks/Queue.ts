/**
 * Reads the queue of a lock or an election, as etcd's Go client sees it: every key below `<name>/` competes, in the
 * order of creation. Our own recipes name their keys in the same way, so both kinds of contenders exclude each other.
 */
import { compareKeys, type DistKv, type Entry, type ReadError } from "@distkv/core"
import { pauseAfter } from "@distkv/core/internal"
import { Effect, Stream } from "effect"

export type Store = DistKv["Service"]

/** An entry that was deleted and created again is another contender. */
export interface Place {
  readonly key: string
  readonly createRevision: number
}

/** A queue at one revision. */
export interface Survey {
  readonly revision: number
  readonly first: Place | null
  /** The contender right before the given one. */
  readonly predecessor: Place | null
  /** True if the given contender is in the queue. */
  readonly isQueued: boolean
}

const pageSize = 1000

/** Keys of one txn are served in their own order, as by our own recipes. */
const compareTurns = (a: Place, b: Place): number => a.createRevision - b.createRevision || compareKeys(a.key, b.key)

/** A linearizable read. The prefix may have any number of keys, so it holds one page at a time. */
export const survey = (
  kv: Store,
  prefix: string,
  own: Place | null,
  timeout: number
): Effect.Effect<Survey, ReadError> =>
  Effect.catchTag(readPages(kv, prefix, own, timeout), "Compacted", () => survey(kv, prefix, own, timeout))

const readPages = Effect.fnUntraced(function*(kv: Store, prefix: string, own: Place | null, timeout: number) {
  const range = { prefix, keysOnly: true, limit: pageSize, timeout }
  let first: Place | null = null
  let predecessor: Place | null = null
  let isQueued = false
  let page = yield* kv.list(range)
  const { revision } = page
  while (true) {
    for (const entry of page.entries) {
      if (first === null || compareTurns(entry, first) < 0) first = entry
      const order = own === null ? 1 : compareTurns(entry, own)
      if (order === 0) isQueued = true
      else if (order < 0 && (predecessor === null || compareTurns(entry, predecessor) > 0)) predecessor = entry
    }
    if (!page.more) return { revision, first, predecessor, isQueued }
    page = yield* kv.list({ ...range, after: page.entries.at(-1)!.key, atRevision: revision, consistency: "stale" })
  }
})

/** The first contender with its value; null if there is none. */
export const findLeader = (
  kv: Store,
  prefix: string,
  timeout: number
): Effect.Effect<{ readonly revision: number; readonly leader: Entry | null }, ReadError> =>
  Effect.flatMap(survey(kv, prefix, null, timeout), ({ first, revision }) =>
    first === null
      ? Effect.succeed({ revision, leader: null })
      : kv.getMany([first.key], { atRevision: revision, consistency: "stale", timeout }).pipe(
        Effect.map(({ entries: [leader = null] }) => ({ revision, leader })),
        Effect.catchTag("Compacted", () => findLeader(kv, prefix, timeout))
      ))

/** Completes when the key may have been deleted after `revision`. */
export const awaitDeletion = (kv: Store, key: string, revision: number): Effect.Effect<void, ReadError> =>
  kv.watch({ key }, { sinceRevision: revision + 1 }).pipe(
    Stream.takeUntil((message) => message._tag === "Changes" && message.events.some(({ _tag }) => _tag !== "Put")),
    Stream.runDrain,
    Effect.catchTag("Compacted", () => Effect.void)
  )

/** Repeats a read until the cluster answers it, so that waiters and observers outlast a change of the leader. */
export const persist = <A>(kv: Store, read: Effect.Effect<A, ReadError>): Effect.Effect<A, ReadError> =>
  Effect.catch(read, (error) => Effect.flatMap(pauseAfter(kv, error), () => persist(kv, read)))
