/**
 * Makes a lookup right, or refuses it: the index must order each field as it reads, and spell times as the lookup does.
 *
 * No schema tells how its fields are stored, so the records do. If a range has none, it may be empty only because they
 * sort elsewhere. The last record beside it then serves as the sample.
 */
import { Effect, Predicate } from "effect"
import type { Compacted, InvalidRequest, ReadError } from "../../DistKvError.ts"
import type { Entry } from "../../domain/Entry.ts"
import { describeIndex } from "../../domain/indexes/Definition.ts"
import { type IndexValue, parseRecord, readIndexed } from "../../domain/indexes/IndexKeys.ts"
import { invalid } from "../../requests/Checks.ts"
import { runCodec } from "../Codec.ts"
import type { CollectionEntry } from "../CollectionCalls.ts"
import { readAt, toIsoTime } from "../fields/StoredJson.ts"
import { explainDisagreement, findDisagreement, type Reading } from "./Agreement.ts"
import type { RecordPage } from "./IndexPages.ts"
import { type IndexQuery, type Lookup, toIndexQuery } from "./IndexQuery.ts"
import type { OwnIndex } from "./IndexSet.ts"
import { isIsoTime, Time } from "./Times.ts"

export type ReadPage = (query: IndexQuery) => Effect.Effect<RecordPage, ReadError | Compacted>

/** A numeral, a time with an offset or a zone, or one beyond the year 9999. */
const otherOrder = /^[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?$|^\d{4}-\d\d-\d\dT[\d:.]+(Z\[|[-+]\d\d)|^[-+]\d{6}-/i

const hasText = (value: unknown, text: string, seen = new Set<unknown>()): boolean =>
  value === text ||
  (Predicate.isObjectKeyword(value) && !seen.has(value) && seen.add(value).size > 0 &&
    Object.values(value).some((part) => hasText(part, text, seen)))

const isBounded = ({ from, to }: Lookup): boolean => from !== undefined || to !== undefined

/** The fields for which the lookup has a `Date`. */
const listTimed = ({ from, prefix, to }: Lookup): ReadonlyArray<number> =>
  [...prefix, from instanceof Time ? from : to].flatMap((value, place) => value instanceof Time ? place : [])

const refuse = ({ spec }: OwnIndex, key: string, flaw: string): InvalidRequest =>
  invalid(`a lookup in ${describeIndex(spec)} has met the record ${JSON.stringify(key)}, which ${flaw}`)

const explainTime = (path: string, stored: IndexValue): string =>
  `has ${JSON.stringify(path)} in a form that a Date cannot be compared with. ` +
  (typeof stored === "number"
    ? "Pass a number instead"
    : "Store all times in UTC and with one precision, as z.coerce.date() does, or pass a string instead")

/** If the schema has renamed the field, its text is sought in the whole value. */
const explainOrder = ({ fields }: OwnIndex, lookup: Lookup, { stored, value }: Reading<unknown>): string | null => {
  const first = lookup.prefix.length
  const ordering = fields.slice(first, lookup.isOrdered ? undefined : first + Number(isBounded(lookup)))
  const field = ordering.find((one) => {
    const text = readIndexed(stored, one)
    return typeof text === "string" && otherOrder.test(text) && !hasText(readAt(value, one.path) ?? value, text)
  })
  if (field === undefined) return null
  return `stores ${JSON.stringify(field.path.join("."))} as text, and that sorts otherwise than what it reads as. ` +
    `Index a number, or a time in UTC${
      isBounded(lookup) && field === fields[first]
        ? ", to bound it"
        : ". If the order does not matter, pass ordered: false"
    }`
}

/** The sample has one precision, and another record may have another. */
const explainBound = ({ fields }: OwnIndex, { from, prefix, to }: Lookup, stored: unknown): string | null => {
  if (!(from instanceof Time || to instanceof Time)) return null
  const field = fields[prefix.length]!
  const text = readIndexed(stored, field)!
  const time = isIsoTime(text) ? toIsoTime(text) : null
  const isInside = time !== null && !(from instanceof Time && time < from.iso) &&
    !(to instanceof Time && time >= to.iso)
  return isInside ? null : explainTime(field.path.join("."), text)
}

/** A sample that the schema cannot read tells nothing about the order. */
const checkSampleOrder = (index: OwnIndex, lookup: Lookup, sample: Entry): Effect.Effect<void, InvalidRequest> =>
  Effect.matchEffect(runCodec(index.codec.decode, sample.value), {
    onFailure: () => Effect.void,
    onSuccess: (value) => {
      const reading = { bytes: sample.value, stored: parseRecord(sample.value), value }
      const flaw = explainOrder(index, { ...lookup, isOrdered: false }, reading)
      return flaw === null ? Effect.void : Effect.fail(refuse(index, sample.key, flaw))
    }
  })

/** Reads the page of a lookup. `readSample` reads apart from a transaction, for which the sample is no input. */
export const readRightPage = Effect.fnUntraced(function*(
  index: OwnIndex,
  lookup: Lookup,
  read: ReadPage,
  readSample: ReadPage
): Effect.fn.Return<RecordPage, ReadError | Compacted> {
  const [query, timed] = [toIndexQuery(lookup), listTimed(lookup)]
  const page = yield* read(query)
  if (timed.length === 0 && (page.entries.length > 0 || !isBounded(lookup))) return page
  const beside = { prefix: lookup.prefix.slice(0, timed[0]), after: null, limit: 1, reverse: true, isOrdered: false }
  const sample = page.entries[0] ?? (yield* readSample(toIndexQuery(beside))).entries[0]
  if (sample === undefined) return page
  if (page.entries.length === 0) yield* checkSampleOrder(index, lookup, sample)
  const stored = parseRecord(sample.value)
  const values = index.fields.map((field) => readIndexed(stored, field))
  const other = timed.find((place) => values[place] !== null && !isIsoTime(values[place]!))
  if (other !== undefined) return yield* refuse(index, sample.key, explainTime(index.spec.on[other]!, values[other]!))
  const spelled = toIndexQuery(lookup, values.map((value) => isIsoTime(value) ? value : null))
  const isSame = spelled.prefix === query.prefix && spelled.from === query.from && spelled.to === query.to
  return isSame ? page : yield* read(spelled)
})

/** Checks the records of a page, of which `decoded` are those that the schema can read. */
export const checkRecords = Effect.fnUntraced(function*(
  index: OwnIndex,
  lookup: Lookup,
  { entries }: RecordPage,
  decoded: ReadonlyArray<CollectionEntry<unknown>>
): Effect.fn.Return<void, InvalidRequest> {
  const { codec, fields, spec: { prefix } } = index
  let next = 0
  for (const { key, value: bytes } of entries) {
    if (decoded[next]?.key !== key.slice(prefix.length)) continue
    const reading = { bytes, stored: parseRecord(bytes), value: decoded[next++]!.value }
    // A schema that cannot write what it has read gives nothing to compare.
    const found = yield* Effect.catchEager(findDisagreement(codec, fields, reading), () => Effect.succeed(null))
    const flaw = found !== null
      ? explainDisagreement(found)
      : explainOrder(index, lookup, reading) ?? explainBound(index, lookup, reading.stored)
    if (flaw !== null) return yield* refuse(index, key, flaw)
  }
})
