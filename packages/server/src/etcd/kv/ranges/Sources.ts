/** The entries of some keys at one revision, as streams that hold a page at a time. */
import type { Consistency, Entry, ListResult } from "@distkv/core"
import { Effect, Option, type Scope, Stream } from "effect"
import type { Call } from "../../calls/Method.ts"
import { type Failure, statuses } from "../../calls/Status.ts"
import type { MessageName } from "../../wire/Messages.ts"
import type { Selection } from "../Keys.ts"
import { isPage, type Query } from "./Query.ts"

export type KvCall = Call<MessageName>
export type Entries = Stream.Stream<Entry, Failure>

/** Keys at a revision; without one, at the present. */
export interface Part {
  readonly keys: Selection
  readonly at: number | undefined
}

export interface Source {
  readonly revision: number
  /** The number of all entries, if the streams may have only those of the query's page. */
  readonly count: number | undefined
  /** True if all `entries` are read already. */
  readonly isWhole: boolean
  readonly entries: Entries
  /** The same entries for a second pass. */
  readonly again: Entries
  /** A cheaper first pass, as in `EntryCopy.measure`. */
  readonly measure?: ((wantedBytes: number) => Entries) | undefined
}

/** The limit of core's lists. */
export const maxPageEntries = 10_000
/** The entries of a page if a range takes several. */
const scanEntries = 1000

export const chooseConsistency = (serializable: boolean): Consistency => serializable ? "stale" : "linearizable"

export interface Present {
  readonly revision: number
  /** The last revision that is gone. */
  readonly compactRevision: number
}

/** A txn without operations is a linearizable read that needs no right to any key. */
export const readPresent = (call: KvCall, consistency: Consistency): Effect.Effect<Present, Failure> => {
  const { kv } = call.backend
  return consistency === "stale"
    ? readLocal(call)
    : Effect.flatMap(kv.txn({}, { timeout: call.timeout }), () => readLocal(call))
}

const readLocal = ({ backend: { compactRevision, kv } }: KvCall): Effect.Effect<Present, Failure> =>
  Effect.map(kv.status, ({ revision }) => ({ revision, compactRevision: compactRevision() }))

/**
 * The store can still read the last revision whose events are gone, but etcd cannot. That one is the present revision
 * after a restore, or after distkv's own `compact`, and the present can always be read.
 */
export const checkRevision = (
  { compactRevision, revision }: Present,
  at: number | undefined
): Effect.Effect<void, Failure> =>
  at === undefined || at === revision
    ? Effect.void
    : at > revision
    ? Effect.fail(statuses.futureRevision)
    : at <= compactRevision
    ? Effect.fail(statuses.compacted)
    : Effect.void

/** Repeats a read whose revision was compacted while it ran. A revision that the caller named then fails its check. */
export const retryIfCompacted = <A, R>(read: Effect.Effect<A, Failure, R>): Effect.Effect<A, Failure, R> =>
  Effect.retry(read, { times: 3, while: (failure) => failure._tag === "Compacted" })

const toOptions = (call: KvCall, { at, keys: { from, to } }: Part, query: Query, consistency: Consistency) => ({
  // Without bounds, the count is known at once. No prefix covers either form.
  from: from === "\0" && to === undefined ? undefined : from,
  to,
  reverse: query.reverse,
  keysOnly: !query.needsValues,
  atRevision: at,
  consistency,
  timeout: call.timeout
})

const openKey = (call: KvCall, key: string, at: number | undefined, consistency: Consistency) => {
  const read = (atRevision: number | undefined) =>
    call.backend.kv.get(key, { atRevision, consistency, timeout: call.timeout }).pipe(
      Effect.map((entry) => ({ revision: entry.revision, found: [entry] })),
      Effect.catchTag("KeyNotFound", ({ revision }) => Effect.succeed({ revision, found: [] }))
    )
  return Effect.map(read(at), ({ found, revision }): Source => ({
    revision,
    count: found.length,
    isWhole: true,
    entries: Stream.fromArray(found),
    again: Stream.unwrap(Effect.map(Effect.suspend(() => read(revision)), (later) => Stream.fromArray(later.found)))
  }))
}

/** At most `most` entries after a key, or from the start. */
const readPages = (call: KvCall, part: Part, query: Query, after: string | undefined, most: number): Entries =>
  most <= 0 ? Stream.empty : Stream.paginate({ after, left: most }, (place) => {
    const limit = Math.min(place.left, scanEntries)
    const options = { ...toOptions(call, part, query, "stale"), after: place.after, limit }
    return Effect.map(call.backend.kv.list(options), ({ entries, more }) => {
      const left = place.left - entries.length
      return [entries, more && left > 0 ? Option.some({ after: entries.at(-1)?.key, left }) : Option.none()] as const
    })
  })

/** Reads from the history, so it holds nothing between two pages, but a compaction can end it. */
export const openPages = (
  call: KvCall,
  part: Part,
  query: Query,
  consistency: Consistency
): Effect.Effect<Source, Failure> => {
  if (part.keys.key !== undefined) return openKey(call, part.keys.key, part.at, consistency)
  const count = isPage(query)
  const most = count ? query.limit : Infinity
  const limit = Math.max(1, Math.min(most, maxPageEntries))
  const first = call.backend.kv.list({ ...toOptions(call, part, query, consistency), limit, count })
  return Effect.map(first, (page: ListResult): Source => {
    const { entries, more, revision } = page
    const pinned = { keys: part.keys, at: revision }
    const rest = readPages(call, pinned, query, entries.at(-1)?.key, more ? most - entries.length : 0)
    return {
      revision,
      count: page.count,
      isWhole: !more,
      entries: more ? Stream.concat(Stream.fromArray(entries), rest) : Stream.fromArray(entries),
      again: readPages(call, pinned, query, undefined, most)
    }
  })
}

/** A long read goes to a copy of the range, so that a compaction does not affect a slow client. */
export const openRange = (
  call: KvCall,
  part: Part,
  query: Query,
  consistency: Consistency
): Effect.Effect<Source, Failure, Scope.Scope> =>
  Effect.flatMap(openPages(call, part, query, consistency), (pages) => {
    const { count, isWhole, revision } = pages
    if (isWhole || (isPage(query) && query.limit <= maxPageEntries)) return Effect.succeed(pages)
    return Effect.map(call.backend.copy(toOptions(call, { ...part, at: revision }, query, "stale")), (copy): Source => {
      const entries = isPage(query) ? Stream.take(copy.entries, query.limit) : copy.entries
      return { revision, count, isWhole, entries, again: entries, measure: isPage(query) ? undefined : copy.measure }
    })
  })
