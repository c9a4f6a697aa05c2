/**
 * Compares what an index has of a record with what the record reads as. Writes, lookups and new indexes ask it.
 *
 * Invariant (I305): an index agrees with `get`, or else the call that meets the record fails.
 */
import { Effect, Predicate } from "effect"
import {
  type IndexField,
  type IndexValue,
  isIndexValue,
  parseRecord,
  readField,
  readIndexed
} from "../../domain/indexes/IndexKeys.ts"
import { type Codec, runCodec } from "../Codec.ts"
import { readAt, toIsoTime } from "../fields/StoredJson.ts"

export type Reader<A> = Codec<A, unknown>

export interface Reading<A> {
  readonly bytes: Uint8Array
  /** Its JSON, as the store parses it. */
  readonly stored: unknown
  readonly value: A
}

export interface Disagreement {
  readonly path: string
  /** What the field reads as if the record lacks it. */
  readonly readDefault?: IndexValue
}

/** True if `indexed` is the only numeral, plain date or number of milliseconds that stands for `read`. */
const isSpellingOf = (indexed: IndexValue | null, read: IndexValue | bigint): boolean =>
  indexed === String(read) || (typeof indexed === "string" && read === `${indexed}T00:00:00.000Z`) ||
  (Number.isSafeInteger(indexed) && (read === BigInt(indexed!) || read === toIsoTime(indexed as number)))

/** True for most fields, which then need no view. */
const showsIndexed = (indexed: IndexValue | null, read: unknown): boolean =>
  indexed === read || (Predicate.isDate(read) && indexed === read.toJSON())

/** A schema may rename a field, or make an object of it. Such a field cannot be compared, and counts as stored. */
const compare = (indexed: IndexValue | null, read: unknown): "same" | "spelled" | "other" => {
  if (indexed === read || !(read === null || isIndexValue(read) || typeof read === "bigint")) return "same"
  return read !== null && isSpellingOf(indexed, read) ? "spelled" : "other"
}

const describe = ({ path }: IndexField, stored: unknown, read: unknown): Disagreement => ({
  path: path.join("."),
  ...readField(stored, path) === undefined && isIndexValue(read) && { readDefault: read }
})

/**
 * The first field that disagrees, or null. A spelling agrees only if a write would store the same one; `isWritten`
 * tells that a write has made these bytes. Returns an `Exit` if the codec does.
 */
export const findDisagreement = <A>(
  { normalize, toView }: Reader<A>,
  fields: ReadonlyArray<IndexField>,
  { bytes, stored, value }: Reading<A>,
  isWritten = false
): Effect.Effect<Disagreement | null, string> => {
  const doubtful = fields.filter((field) => !showsIndexed(readIndexed(stored, field), readAt(value, field.path)))
  if (toView === undefined || doubtful.length === 0) return Effect.succeed(null)
  return Effect.flatMapEager(runCodec(toView, value), (view) => {
    // A schema that encodes may leave out a default.
    const read = ({ path }: IndexField): unknown =>
      readAt(readField(stored, path) === undefined && readAt(view, path) === undefined ? value : view, path)
    const select = (verdict: string): ReadonlyArray<IndexField> =>
      doubtful.filter((field) => compare(readIndexed(stored, field), read(field)) === verdict)
    const report = (field: IndexField | undefined): Disagreement | null =>
      field === undefined ? null : describe(field, stored, read(field))
    const [[other], spelled] = [select("other"), select("spelled")]
    // The view of a schema that encodes is what a write would store.
    if (other !== undefined || normalize === undefined) return Effect.succeed(report(other ?? spelled[0]))
    if (spelled.length === 0 || isWritten) return Effect.succeed(null)
    return Effect.mapEager(runCodec((own: A) => normalize(bytes, own), value), (written) => {
      const normal = parseRecord(written)
      return report(spelled.find((field) => readIndexed(normal, field) !== readIndexed(stored, field)))
    })
  })
}

export const migration: string = "migrate the records first: update each through a collection with this schema, " +
  "with keepUnknownFields: false and without indexes"

/** Continues the sentence "the record … ". */
export const explainDisagreement = ({ path, readDefault }: Disagreement): string =>
  readDefault === undefined
    ? `stores ${JSON.stringify(path)} otherwise than it reads, so the index would miss or misplace it. Unless a ` +
      `newer version has written that value, ${migration}`
    : `lacks ${JSON.stringify(path)}, which reads as a default. If that is constant, state it in the index, as ` +
      `{ path: ${JSON.stringify(path)}, default: ${JSON.stringify(readDefault)} }, or ${migration}`

/** Continues the same sentence, if a record is left out of the index only for a later field. Otherwise null. */
export const explainNull = (fields: ReadonlyArray<IndexField>, stored: unknown): string | null => {
  const place = fields.findIndex((field) => readIndexed(stored, field) === null)
  return place <= 0 ? null : `has no value in ${JSON.stringify(fields[place]!.path.join("."))}. Give the index the ` +
    'option nulls: "first" to list such records before the others, or "omit" to leave them out'
}
