/** Refuses a lookup that has met a record which the index misplaces: by its value, or in the order of its field. */
import { Effect, Predicate } from "effect"
import type { InvalidRequest } from "../../DistKvError.ts"
import { describeIndex } from "../../domain/indexes/Definition.ts"
import { encodeValue, type IndexValue, isIndexValue, parseRecord, readIndexed } from "../../domain/indexes/IndexKeys.ts"
import { invalid } from "../../requests/Checks.ts"
import type { CollectionEntry } from "../CollectionCalls.ts"
import { readAt, toIsoTime } from "../fields/StoredJson.ts"
import { explainDisagreement, findDisagreement, type Reading } from "./Agreement.ts"
import type { RecordPage } from "./IndexPages.ts"
import type { Lookup } from "./IndexQuery.ts"
import type { OwnIndex } from "./IndexSet.ts"
import { isIsoTime, Time } from "./Times.ts"

/** A numeral, a time with an offset or a zone, or one beyond the year 9999. */
const otherOrder = /^[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?$|^\d{4}-\d\d-\d\dT[\d:.]+(Z\[|[-+]\d\d)|^[-+]\d{6}-/i

const hasText = (value: unknown, text: string, seen = new Set<unknown>()): boolean =>
  value === text ||
  (Predicate.isObjectKeyword(value) && !seen.has(value) && seen.add(value).size > 0 &&
    Object.values(value).some((part) => hasText(part, text, seen)))

export const isBounded = ({ from, to }: Lookup): boolean => from !== undefined || to !== undefined

export const refuse = ({ spec }: OwnIndex, key: string, flaw: string): InvalidRequest =>
  invalid(`a lookup in ${describeIndex(spec)} has met the record ${JSON.stringify(key)}, which ${flaw}`)

export const explainTime = (path: string, stored: IndexValue): string =>
  `has ${JSON.stringify(path)} in a form that a Date cannot be compared with. ` +
  (typeof stored === "number"
    ? "Pass a number instead"
    : "Store all times in UTC and with one precision, as z.coerce.date() does, or pass a string instead")

/** If the schema has renamed the field, its text is sought in the whole value. */
export const explainOrder = (
  { fields }: OwnIndex,
  lookup: Lookup,
  { stored, value }: Reading<unknown>
): string | null => {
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

/** True if the entry has the values as they were read. That holds for most records, which then need no second parse. */
const hasValuesOf = ({ fields }: OwnIndex, position: string, value: unknown): boolean => {
  let values = ""
  for (const { path } of fields) {
    const read = readAt(value, path)
    const json: unknown = Predicate.isDate(read) ? read.toJSON() : read ?? null
    if (!(json === null || isIndexValue(json)) || (json !== read && json !== null && !isIsoTime(json))) return false
    values += encodeValue(json)
  }
  return position.startsWith(values)
}

/** Checks the records of a page, of which `decoded` are those that the schema can read. */
export const checkRecords = Effect.fnUntraced(function*(
  index: OwnIndex,
  lookup: Lookup,
  { entries, positions }: RecordPage,
  decoded: ReadonlyArray<CollectionEntry<unknown>>
): Effect.fn.Return<void, InvalidRequest> {
  const { codec, fields, spec: { prefix } } = index
  let next = 0
  for (const [place, { key, value: bytes }] of entries.entries()) {
    if (decoded[next]?.key !== key.slice(prefix.length)) continue
    const { value } = decoded[next++]!
    const isPlain = hasValuesOf(index, positions[place]!, value)
    if (isPlain && !(lookup.from instanceof Time || lookup.to instanceof Time)) continue
    const reading = { bytes, stored: parseRecord(bytes), value }
    // A schema that cannot write what it has read gives nothing to compare.
    const found = yield* Effect.catchEager(findDisagreement(codec, fields, reading), () => Effect.succeed(null))
    const flaw = found !== null
      ? explainDisagreement(found)
      : explainOrder(index, lookup, reading) ?? explainBound(index, lookup, reading.stored)
    if (flaw !== null) return yield* refuse(index, key, flaw)
  }
})
