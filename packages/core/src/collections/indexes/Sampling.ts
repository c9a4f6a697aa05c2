/**
 * Brings the values and bounds of a lookup into the form that the index has, or refuses the lookup.
 *
 * No schema tells how its fields are stored, so a record does. A page may be empty only because the records are spelled
 * or sorted otherwise. Another record of the index then serves as the sample.
 */
import { Effect, Predicate } from "effect"
import type { Compacted, InvalidRequest, ReadError } from "../../DistKvError.ts"
import type { Entry } from "../../domain/Entry.ts"
import { type IndexValue, parseRecord, readIndexed } from "../../domain/indexes/IndexKeys.ts"
import { runCodec, runDecoder } from "../Codec.ts"
import { toGist } from "../fields/Places.ts"
import { readAt, toBytes } from "../fields/StoredJson.ts"
import type { RecordPage } from "./IndexPages.ts"
import { type IndexQuery, type Lookup, type Sought, toIndexQuery } from "./IndexQuery.ts"
import type { OwnIndex } from "./IndexSet.ts"
import { explainOrder, explainTime, isBounded, refuse } from "./LookupChecks.ts"
import { isIsoTime, Time } from "./Times.ts"

export type ReadPage = (query: IndexQuery) => Effect.Effect<RecordPage, ReadError | Compacted>

/** The fields for which the lookup has a `Date`. */
const listTimed = ({ from, prefix, to }: Lookup): ReadonlyArray<number> =>
  [...prefix, from instanceof Time ? from : to].flatMap((value, place) => value instanceof Time ? place : [])

/** What a write would index if the sample had this value in a field; null if the schema would refuse that. */
const tryWriting = (
  index: OwnIndex,
  sample: Entry,
  place: number,
  given: IndexValue
): Effect.Effect<IndexValue | null> => {
  const [{ codec }, field, json] = [index, index.fields[place]!, parseRecord(sample.value)]
  const parent = readAt(json, field.path.slice(0, -1))
  if (!Predicate.isObject(parent)) return Effect.succeed(given)
  Reflect.set(parent, field.path.at(-1)!, given)
  const bytes = toBytes(json)
  const write = (value: unknown): Effect.Effect<Uint8Array, string> =>
    codec.normalize?.(bytes, value) ?? codec.encode(value)
  const written = Effect.flatMapEager(runDecoder(codec.decode, bytes), (value) =>
    readAt(value, field.path) === given
      ? Effect.succeed(given)
      : Effect.mapEager(runCodec(write, value), (normal) => readIndexed(parseRecord(normal), field)))
  return Effect.catchEager(written, () => Effect.succeed(null))
}

/**
 * A lookup may have a value as a write is given it: in another case, as a numeral, or as a time in another form. A
 * bound that is text stays as it is, unless it is a time.
 */
const respell = Effect.fnUntracedEager(function*(
  index: OwnIndex,
  lookup: Lookup,
  sample: Entry,
  stored: ReadonlyArray<IndexValue | null>
): Effect.fn.Return<Lookup, InvalidRequest> {
  const all: Array<Sought | null | undefined> = [...lookup.prefix, lookup.from, lookup.to]
  for (const [at, given] of all.entries()) {
    const [place, isBound] = [Math.min(at, lookup.prefix.length), at >= lookup.prefix.length]
    if (given == null || given instanceof Time) continue
    const hasOtherType = stored[place] !== null && typeof given !== typeof stored[place]
    if (!hasOtherType && (typeof given !== "string" || (isBound && !isIsoTime(stored[place]!)))) continue
    const written = yield* tryWriting(index, sample, place, given)
    if (written !== null && (isIsoTime(written) || toGist(written) === toGist(given))) all[at] = written
    else if (isBound && hasOtherType) {
      const flaw = `has a ${typeof stored[place]} in ${
        JSON.stringify(index.spec.on[place])
      }, so the bound must be one too`
      return yield* refuse(index, sample.key, flaw)
    }
  }
  return {
    ...lookup,
    prefix: all.slice(0, -2) as Lookup["prefix"],
    from: all.at(-2) ?? undefined,
    to: all.at(-1) ?? undefined
  }
})

/** A sample that the schema cannot read tells nothing about the order, and is not kept. */
const checkSample = (index: OwnIndex, lookup: Lookup, sample: Entry): Effect.Effect<void, InvalidRequest> =>
  Effect.matchEffect(runDecoder(index.codec.decode, sample.value), {
    onFailure: () => Effect.void,
    onSuccess: (value) => {
      index.declaration.sample = sample
      const reading = { bytes: sample.value, stored: parseRecord(sample.value), value }
      const flaw = explainOrder(index, { ...lookup, isOrdered: false }, reading)
      return flaw === null ? Effect.void : Effect.fail(refuse(index, sample.key, flaw))
    }
  })

/** For an empty page. A lookup of plain values needs only some valid record, so an earlier sample will do. */
const findSample = Effect.fnUntraced(function*(
  index: OwnIndex,
  lookup: Lookup,
  read: ReadPage
): Effect.fn.Return<Entry | undefined, ReadError | Compacted> {
  const [timed] = listTimed(lookup)
  const [needsForm, hasSchema] = [timed !== undefined || isBounded(lookup), index.codec.toView !== undefined]
  if (!needsForm && index.declaration.sample !== undefined) return index.declaration.sample
  const beside = lookup.prefix.slice(0, needsForm ? timed : 0)
  for (const prefix of hasSchema && beside.length > 0 ? [beside, []] : [beside]) {
    const { entries: [last] } = yield* read(
      toIndexQuery({ prefix, after: null, limit: 1, reverse: true, isOrdered: false })
    )
    if (last !== undefined) return yield* Effect.as(checkSample(index, lookup, last), last)
  }
  return undefined
})

/** Reads the page of a lookup. `readSample` reads apart from a transaction, for which the sample is no input. */
export const readRightPage = Effect.fnUntraced(function*(
  index: OwnIndex,
  lookup: Lookup,
  read: ReadPage,
  readSample: ReadPage
): Effect.fn.Return<RecordPage, ReadError | Compacted> {
  const [query, timed, hasSchema] = [toIndexQuery(lookup), listTimed(lookup), index.codec.toView !== undefined]
  const page = yield* read(query)
  const isMiss = page.entries.length === 0 && lookup.prefix.length > 0
  if (timed.length === 0 && !(hasSchema && (isMiss || isBounded(lookup)))) return page
  const sample = page.entries[0] ?? (yield* findSample(index, lookup, readSample))
  if (sample === undefined) return page
  const json = parseRecord(sample.value)
  const values = index.fields.map((field) => readIndexed(json, field))
  const other = timed.find((place) => values[place] !== null && !isIsoTime(values[place]!))
  if (other !== undefined) return yield* refuse(index, sample.key, explainTime(index.spec.on[other]!, values[other]!))
  const right = hasSchema ? yield* respell(index, lookup, sample, values) : lookup
  const spelled = toIndexQuery(right, values.map((value) => isIsoTime(value) ? value : null))
  const isSame = spelled.prefix === query.prefix && spelled.from === query.from && spelled.to === query.to
  return isSame ? page : yield* read(spelled)
})
