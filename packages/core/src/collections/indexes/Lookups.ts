/** A collection's `index`: lookups with the calls of `DistKv`, so that nodes and remote clients share them. */
import { Effect, Option, Record, Result } from "effect"
import type { AtRevision, DistKv, ReadOptions } from "../../DistKv.ts"
import { type Compacted, DeadlineExceeded, InvalidRequest, type ReadError } from "../../DistKvError.ts"
import { describeIndex } from "../../domain/indexes/Definition.ts"
import { checkMillis, checkOptions } from "../../recipes/Arguments.ts"
import { now } from "../../recipes/Store.ts"
import { capturing } from "../../requests/CapturedCalls.ts"
import { type Checked, invalid } from "../../requests/Checks.ts"
import { retryCompacted } from "../../requests/lists/WholeList.ts"
import { deadlineOf } from "../../requests/Requests.ts"
import { describeIndexCalls } from "../../requests/slips/Accesses.ts"
import { withSlipChecks } from "../../requests/slips/FiberCalls.ts"
import type { CollectionEntriesOptions, CollectionPage } from "../CollectionCalls.ts"
import type { DecodeFailed } from "../DecodeFailed.ts"
import type { Keyspace } from "../Keyspace.ts"
import { optionNames } from "../Options.ts"
import { checkRangeOptions, decodePage } from "../Ranges.ts"
import type { CollectionIndex, UniqueIndex } from "./IndexCalls.ts"
import {
  type OtherIndex,
  type PageReads,
  readAllPages,
  readPage,
  type RecordPage,
  refuseDuplicates
} from "./IndexPages.ts"
import { checkGetQuery, checkQuery, type GivenQuery, type IndexQuery, type Lookup, queryNames } from "./IndexQuery.ts"
import type { IndexSet, OwnIndex } from "./IndexSet.ts"
import { checkRecords } from "./LookupChecks.ts"
import { type ReadPage, readRightPage } from "./Sampling.ts"

type LookupOptions = ReadOptions & AtRevision & { readonly count?: boolean | undefined }

/** An index of any definition. */
export type AnyIndex<A> = CollectionIndex<A, ReadonlyArray<unknown>> & Partial<UniqueIndex<A, ReadonlyArray<unknown>>>

const listNames = [...queryNames, ...optionNames.getMany, "count"]

const late = (): DeadlineExceeded =>
  new DeadlineExceeded({
    message: "until its timeout, the lookup could not read an index and its records at one revision. That needs a " +
      "storage that keeps the history"
  })

const makeReads = (
  kv: DistKv["Service"],
  { atRevision, consistency, count, minRevision }: LookupOptions,
  deadline: number
): PageReads => {
  const left = Effect.map(now, (at) => Math.max(1, deadline - at))
  return {
    list: (range) =>
      Effect.flatMap(left, (timeout) => kv.list({ ...range, atRevision, consistency, count, minRevision, timeout })),
    getMany: (keys, at) =>
      Effect.flatMap(
        left,
        (timeout) => Effect.map(kv.getMany(keys, { atRevision: at, consistency, timeout }), ({ entries }) => entries)
      )
  }
}

/** It starts over after a compaction, and if the index is not the one that this process knew. */
export const makePageReader = (index: OwnIndex, options: LookupOptions, deadline: number): ReadPage =>
  Effect.fnUntraced(function*(query: IndexQuery): Effect.fn.Return<RecordPage, ReadError | Compacted> {
    const { declaration, kv, spec } = index
    const { atRevision } = options
    let ready = declaration.ready ?? (atRevision === undefined ? null : { id: 0, revision: 0 })
    for (let isFirst = true; isFirst || (yield* now) < deadline; isFirst = false) {
      ready ??= yield* declaration.awaitReady(index, deadline - (yield* now))
      // A stale read may have come from a node that has not seen the index yet.
      const own = isFirst ? options : { ...options, minRevision: Math.max(options.minRevision ?? 0, ready.revision) }
      const read: Result.Result<RecordPage | OtherIndex, ReadError | Compacted> = yield* Effect.result(
        readPage(makeReads(kv, own, deadline), spec, ready.id, query)
      )
      if (Result.isFailure(read)) {
        if (read.failure._tag !== "Compacted" || atRevision !== undefined) return yield* read.failure
      } else if (!("readyId" in read.success)) return read.success
      else if (atRevision === undefined) ready = null
      else if (read.success.readyId !== null) ready = { id: read.success.readyId, revision: 0 }
      else return yield* invalid(`${describeIndex(spec)} was not ready at revision ${atRevision}`)
    }
    return yield* late()
  })

const lookUp = Effect.fnUntraced(function*<A, In>(
  keys: Keyspace<A, In>,
  index: OwnIndex,
  lookup: Checked<Lookup>,
  options: LookupOptions & Pick<CollectionEntriesOptions, "onInvalid">,
  isGet: boolean
): Effect.fn.Return<CollectionPage<A>, ReadError | Compacted | DecodeFailed> {
  if (lookup instanceof InvalidRequest) return yield* lookup
  const timeout = deadlineOf("call", { timeout: options.timeout })
  if (timeout instanceof InvalidRequest) return yield* timeout
  const deadline = (yield* now) + timeout
  yield* keys.indexes!.declare
  const readSample: ReadPage = (query) => makePageReader(index, { ...options, count: false }, deadline)(query)
  const readAt = (query: IndexQuery, at?: number) => {
    const own = at === undefined ? options : { ...options, count: false, atRevision: at, minRevision: at }
    return makePageReader(index, own, deadline)(query)
  }
  const read: ReadPage = (query) => {
    const readInTime = Effect.flatMap(now, (at) => at < deadline ? readAllPages(query, readAt) : late())
    return query.limit === Infinity ? retryCompacted(readInTime, options) : readAt(query)
  }
  const page = yield* readRightPage(index, lookup, read, readSample)
  if (isGet) yield* refuseDuplicates(index.spec, page)
  const decoded = yield* decodePage(keys, page, options.onInvalid)
  yield* checkRecords(index, lookup, page, decoded.entries)
  return decoded
})

const makeIndex = <A, In>(keys: Keyspace<A, In>, set: IndexSet, index: OwnIndex): AnyIndex<A> => {
  const { declaration, spec } = index
  // The values are read at once, because the caller may change a Date.
  const list = (options: GivenQuery & LookupOptions & Pick<CollectionEntriesOptions, "onInvalid"> = {}) =>
    Effect.flatMapEager(
      checkRangeOptions(options, listNames),
      () => lookUp(keys, index, checkQuery(spec, options), options, false)
    )
  const get = (values: unknown, options?: LookupOptions) =>
    checkOptions(options, optionNames.getMany).pipe(
      Effect.flatMapEager(() => lookUp(keys, index, checkGetQuery(spec, values), options ?? {}, true)),
      Effect.map(({ consistency, entries: [entry], revision }) =>
        Option.fromUndefinedOr(entry && { ...entry, consistency, revision })
      )
    )
  const ready: AnyIndex<A>["ready"] = (options) =>
    checkOptions(options, ["timeout"]).pipe(
      Effect.flatMap(() => checkMillis("timeout", options?.timeout ?? Infinity, 1, Infinity, "more than 0")),
      Effect.tap(set.declare),
      Effect.flatMap((timeout) => Effect.asVoid(declaration.awaitReady(index, timeout)))
    )
  const calls = { list: capturing(list), ready: capturing(ready), ...spec.unique && { get: capturing(get) } }
  return calls as AnyIndex<A>
}

export const makeIndexes = <A, In>(keys: Keyspace<A, In>): Readonly<Record<string, AnyIndex<A>>> => {
  const set = keys.indexes
  return Object.fromEntries(Array.from(set?.byName ?? [], ([name, one]) => [name, makeIndex(keys, set!, one)]))
}

/** The same indexes, whose lookups are noted if a transaction's function makes them without its `tx`. */
export const withIndexSlipChecks = <A>(
  kv: object,
  prefix: string,
  indexes: Readonly<Record<string, AnyIndex<A>>>
): Readonly<Record<string, AnyIndex<A>>> =>
  Record.map(indexes, (index) => withSlipChecks(kv, index, describeIndexCalls(prefix)))
