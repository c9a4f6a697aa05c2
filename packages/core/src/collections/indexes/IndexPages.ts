/**
 * Reads one page of an index: first its entries, and then their records and the copy of the definition.
 *
 * Invariant (I302): all of them are read at one revision, at which the index was ready.
 */
import { Effect, Result } from "effect"
import type { ListResult } from "../../DistKv.ts"
import { type Compacted, InvalidRequest, type ReadError } from "../../DistKvError.ts"
import type { Entry } from "../../domain/Entry.ts"
import { describeIndex, type IndexSpec } from "../../domain/indexes/Definition.ts"
import { decodeExactly, findRecordStart } from "../../domain/indexes/IndexKeys.ts"
import { findReadyId, toCopyKey, toEntryBase } from "../../domain/indexes/Layout.ts"
import type { Revision } from "../../domain/Position.ts"
import { maxListed } from "../../domain/Txn.ts"
import { readRest } from "../../requests/lists/WholeList.ts"
import { type EntryRange, type IndexQuery, maxPage, toCursor, toEntryRange } from "./IndexQuery.ts"

type Read<A> = Effect.Effect<A, ReadError | Compacted>

/** The calls of a store or of a transaction. */
export interface PageReads {
  readonly list: (range: EntryRange) => Read<ListResult>
  readonly getMany: (keys: ReadonlyArray<string>, at: Revision) => Read<ReadonlyArray<Entry | null>>
}

/** Its entries are the records. */
export interface RecordPage extends ListResult {
  readonly next?: string
  /** For each record, the key of its entry without the base. */
  readonly positions: ReadonlyArray<string>
}

/** At the revision of the read, the index with that id was not ready. `readyId` is that of one that was. */
export interface OtherIndex {
  readonly readyId: number | null
}

/** One call reads so many records, and a page takes no further call beyond so many bytes. */
const recordsAtOnce = 250
const pageBytes = 4 * 1024 * 1024

/** Reads the first of these keys, and at least two. It takes fewer at once if they are too large for one call. */
const readFirst = Effect.fnUntraced(function*(
  reads: PageReads,
  keys: ReadonlyArray<string>,
  at: Revision
): Effect.fn.Return<ReadonlyArray<Entry | null>, ReadError | Compacted> {
  const found: Array<Entry | null> = []
  for (let [size, bytes] = [recordsAtOnce, 0]; found.length < keys.length && bytes < pageBytes;) {
    const batch = keys.slice(found.length, found.length + size)
    const read = yield* Effect.result(reads.getMany(batch, at))
    if (Result.isSuccess(read)) {
      found.push(...read.success)
      for (const entry of read.success) bytes += entry?.value.length ?? 0
    } else if (read.failure._tag === "InvalidRequest" && read.failure.tooLarge === true && batch.length > 2) {
      size = Math.max(2, batch.length >> 2)
    } else return yield* read.failure
  }
  return found
})

export const readPage = Effect.fnUntraced(function*(
  reads: PageReads,
  spec: IndexSpec,
  id: number,
  query: IndexQuery
): Effect.fn.Return<RecordPage | OtherIndex, ReadError | Compacted> {
  const base = toEntryBase(spec.prefix, id)
  const range = toEntryRange(base, query)
  if (range instanceof InvalidRequest) return yield* range
  const page = yield* reads.list(range)
  const keys = page.entries.map(({ key }) => spec.prefix + key.slice(findRecordStart(base, spec.on.length, key)))
  const [copy, ...records] = yield* readFirst(reads, [toCopyKey(spec), ...keys], page.revision)
  const readyId = copy == null ? null : findReadyId(decodeExactly(copy.value) ?? "")
  if (readyId !== id) return { readyId }
  const entries = records.filter((record) => record !== null)
  if (entries.length < records.length) return yield* Effect.die(new Error(`${describeIndex(spec)} has a stray entry`))
  const more = page.more || entries.length < keys.length
  const positions = entries.map((_, place) => page.entries[place]!.key.slice(base.length))
  return { ...page, entries, positions, more, ...more && { next: toCursor(spec, positions.at(-1)!) } }
})

/**
 * Follows the pages of a query for all records. `read` gets the revision of the first page for the others. The first
 * asks for all entries, because only a read of the present has ended records deleted.
 */
export const readAllPages = (
  query: IndexQuery,
  read: (query: IndexQuery, atRevision?: Revision) => Read<RecordPage>
): Read<RecordPage> => {
  if (query.limit !== Infinity) return read(query)
  const readNext = ({ positions, revision }: RecordPage): Read<RecordPage> =>
    read({ ...query, after: positions.at(-1)!, limit: maxPage }, revision)
  return Effect.flatMap(read({ ...query, limit: maxListed }), (first) => {
    if (!first.more) return Effect.succeed(first)
    const { next: _, ...rest } = first
    return Effect.map(readRest(first, readNext), (pages) => ({
      ...rest,
      entries: pages.flatMap(({ entries }) => entries),
      positions: pages.flatMap(({ positions }) => positions),
      more: false
    }))
  })
}

/** Fails if the page of a `get` has several records. */
export const refuseDuplicates = (
  spec: IndexSpec,
  { entries, more }: RecordPage
): Effect.Effect<void, InvalidRequest> => {
  if (entries.length <= 1 && !more) return Effect.void
  const names = entries.map(({ key }) => JSON.stringify(key)).join(", ") + (more ? " and more" : "")
  const message = `records from before ${describeIndex(spec)} share this value: ${names}. Change or delete all ` +
    "but one; list returns them all"
  return Effect.fail(new InvalidRequest({ message, duplicate: [...spec.on] }))
}
