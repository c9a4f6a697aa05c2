/** A collection's `getMany`, `list`, `entries` and `watch`. */
import { Effect, Exit, Option, Predicate, Stream } from "effect"
import type { AtRevision, DistKv, ListResult, ReadOptions, WatchEvent, WatchMessage } from "../DistKv.ts"
import type { Compacted, InvalidRequest, ReadError } from "../DistKvError.ts"
import type { Entry } from "../domain/Entry.ts"
import { checkOptions, refuse } from "../recipes/Arguments.ts"
import type {
  CollectionEntriesOptions,
  CollectionEntry,
  CollectionEvent,
  CollectionListOptions,
  CollectionMessage,
  CollectionPage,
  CollectionWatchOptions
} from "./CollectionCalls.ts"
import type { DecodeFailed } from "./DecodeFailed.ts"
import type { Keyspace } from "./Keyspace.ts"
import { optionNames } from "./Options.ts"

type Store = DistKv["Service"]
type OnInvalid = CollectionEntriesOptions["onInvalid"]

export const checkRangeOptions = (
  options: Pick<CollectionEntriesOptions, "onInvalid">,
  names: ReadonlyArray<string>
): Effect.Effect<void, InvalidRequest> =>
  Effect.flatMapEager(
    checkOptions(options, names),
    () =>
      options.onInvalid === undefined || Predicate.isFunction(options.onInvalid)
        ? Effect.void
        : refuse("onInvalid must be a function")
  )

/** Returns no entry if the value was reported to `onInvalid`. */
const reportInvalid = <A>(
  decoding: Effect.Effect<CollectionEntry<A>, DecodeFailed>,
  onInvalid: OnInvalid
): Effect.Effect<ReadonlyArray<CollectionEntry<A>>, DecodeFailed> =>
  Effect.catchEager(Effect.mapEager(decoding, (decoded) => [decoded]), (error) => {
    if (onInvalid === undefined) return Effect.fail(error)
    const report = onInvalid(error)
    return Effect.isEffect(report) ? Effect.as(report, []) : Effect.succeed([])
  })

/**
 * Entries that decode at once stay in one chunk. From the first that is bad or must wait, they go one by one, so that
 * the entries before a bad value are delivered wherever a page ends.
 */
const decodeChunk = <A, In>(
  keys: Keyspace<A, In>,
  chunk: ReadonlyArray<Entry>,
  onInvalid: OnInvalid
): Stream.Stream<CollectionEntry<A>, DecodeFailed> => {
  const decoded: Array<CollectionEntry<A>> = []
  for (const entry of chunk) {
    const decoding = keys.decode(entry)
    if (!Exit.isExit(decoding) || !Exit.isSuccess(decoding)) {
      const rest = Stream.mapEffect(
        Stream.fromArray(chunk.slice(decoded.length)),
        (next) => reportInvalid<A>(next === entry ? decoding : keys.decode(next), onInvalid)
      )
      return Stream.concat(Stream.fromArray(decoded), Stream.flattenIterable(rest))
    }
    decoded.push(decoding.value as CollectionEntry<A>)
  }
  return Stream.fromArray(decoded)
}

const decodeAll = <A, In>(
  keys: Keyspace<A, In>,
  entries: ReadonlyArray<Entry>,
  onInvalid: OnInvalid
): Effect.Effect<ReadonlyArray<CollectionEntry<A>>, DecodeFailed> =>
  Effect.map(
    Effect.forEach(entries, (entry) => reportInvalid<A>(keys.decode(entry), onInvalid)),
    (decoded) => decoded.flat()
  )

export const list = Effect.fnUntraced(function*<A, In>(
  kv: Store,
  keys: Keyspace<A, In>,
  options: CollectionListOptions = {}
): Effect.fn.Return<CollectionPage<A>, ReadError | Compacted | DecodeFailed> {
  yield* checkRangeOptions(options, optionNames.list)
  const { onInvalid, ...range } = options
  return yield* decodePage(keys, yield* kv.list(keys.toFullRange(range)), onInvalid)
})

/** A page of an index has its own `next`. */
export const decodePage = Effect.fnUntraced(function*<A, In>(
  keys: Keyspace<A, In>,
  { positions: _, ...page }: ListResult & { readonly next?: string; readonly positions?: unknown },
  onInvalid: OnInvalid
): Effect.fn.Return<CollectionPage<A>, DecodeFailed> {
  const last = page.more && page.next === undefined ? page.entries.at(-1) : undefined
  const entries = yield* decodeAll(keys, page.entries, onInvalid)
  return { ...page, entries, ...last !== undefined && { next: keys.toRelative(last.key) } }
})

export const getMany = Effect.fnUntraced(function*<A, In>(
  kv: Store,
  keys: Keyspace<A, In>,
  relative: ReadonlyArray<string>,
  options?: ReadOptions & AtRevision
): Effect.fn.Return<ReadonlyArray<Option.Option<A>>, ReadError | Compacted | DecodeFailed> {
  yield* checkOptions(options, optionNames.getMany)
  if (!Array.isArray(relative)) return yield* refuse("getMany needs an array of keys")
  if (relative.length === 0) return []
  const found = yield* kv.getMany(relative.map((key: string) => keys.toFull(key)), options)
  return yield* Effect.forEach(
    found.entries,
    (entry) => entry === null ? Effect.succeedNone : Effect.map(keys.decode(entry), ({ value }) => Option.some(value))
  )
})

export const entries = <A, In>(
  kv: Store,
  keys: Keyspace<A, In>,
  options: CollectionEntriesOptions = {}
): Stream.Stream<CollectionEntry<A>, ReadError | Compacted | DecodeFailed> =>
  Stream.unwrap(Effect.map(checkRangeOptions(options, optionNames.entries), () => {
    const { onInvalid, ...range } = options
    return Stream.flatMap(
      Stream.chunks(kv.entries(keys.toFullRange(range))),
      (chunk) => decodeChunk(keys, chunk, onInvalid)
    )
  }))

const warn = ({ message }: DecodeFailed): Effect.Effect<void> => Effect.logWarning(message)

const decodeEvent = <A, In>(keys: Keyspace<A, In>, event: WatchEvent): Effect.Effect<CollectionEvent<A>> =>
  event._tag !== "Put"
    ? Effect.succeed({ _tag: event._tag, key: keys.toRelative(event.key) })
    : Effect.matchEffect(keys.decode(event.entry), {
      onSuccess: (entry) => Effect.succeed({ _tag: "Put", key: entry.key, entry } as const),
      onFailure: (error) => Effect.as(warn(error), { _tag: "Invalid", key: error.key, error } as const)
    })

const decodeMessage = <A, In>(keys: Keyspace<A, In>, message: WatchMessage): Effect.Effect<CollectionMessage<A>> => {
  if (message._tag !== "Present" && message._tag !== "Changes") return Effect.succeed(message)
  if (message._tag === "Changes") {
    const decoded = Effect.forEach(message.events, (event) => decodeEvent(keys, event))
    return Effect.map(decoded, (events) => ({ ...message, events }))
  }
  const decoded = Effect.forEach(message.entries, (entry) => decodeEvent(keys, { _tag: "Put", entry }))
  return Effect.map(decoded, (events) => ({
    ...message,
    entries: events.flatMap((event) => event._tag === "Put" ? [event.entry] : []),
    invalid: events.flatMap((event) => event._tag === "Invalid" ? [event.error] : [])
  }))
}

export const watch = <A, In>(
  kv: Store,
  keys: Keyspace<A, In>,
  options: CollectionWatchOptions = {}
): Stream.Stream<CollectionMessage<A>, ReadError | Compacted> =>
  Stream.unwrap(Effect.map(checkOptions(options, optionNames.watch), () => {
    const { from, key, prefix, to, ...rest } = options
    // The store refuses a key together with a range.
    const range = key === undefined
      ? keys.toFullRange({ from, prefix, to })
      : { key: keys.toFull(key), from, prefix, to }
    return Stream.mapEffect(kv.watch(range, rest), (message) => decodeMessage(keys, message))
  }))
