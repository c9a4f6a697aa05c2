/** Checks the arguments of a lookup, and turns them into bounds within the entries of its index. */
import { Predicate, Result } from "effect"
import { Base64Url } from "effect/encoding"
import { InvalidRequest } from "../../DistKvError.ts"
import { maxWideTxnOperations } from "../../domain/Command.ts"
import { isKey } from "../../domain/Entry.ts"
import type { IndexSpec } from "../../domain/indexes/Definition.ts"
import { decodeExactly, encodeValue, isIndexValue } from "../../domain/indexes/IndexKeys.ts"
import { keysWith } from "../../domain/KeyInterval.ts"
import { type Checked, invalid } from "../../requests/Checks.ts"

/** The options of `list` that select records. Callers without types may pass anything. */
export interface GivenQuery {
  readonly prefix?: unknown
  readonly from?: unknown
  readonly to?: unknown
  readonly after?: unknown
  readonly limit?: number | undefined
  readonly reverse?: boolean | undefined
}

export const queryNames: ReadonlyArray<string> = ["prefix", "from", "to", "after", "limit", "reverse", "onInvalid"]

/** Its texts lack the base of the entries, which depends on the index's id. */
export interface IndexQuery {
  readonly prefix: string
  readonly from: string
  readonly to: string | null
  readonly after: string | null
  readonly limit: number
  readonly reverse: boolean | undefined
}

const maxPage = maxWideTxnOperations

/** A `Date` stands for its JSON. */
const encodeGiven = (name: string, given: unknown): Checked<string> => {
  const value: unknown = Predicate.hasProperty(given, "toJSON") && Predicate.isFunction(given.toJSON)
    ? given.toJSON()
    : given
  return isIndexValue(value)
    ? encodeValue(value)
    : invalid(`${name} must be a string, a finite number, a boolean or a valid Date; other values are in no index`)
}

const encodeAll = (name: string, values: ReadonlyArray<unknown>): Checked<string> => {
  const encoded = Array.from(values, (value, place) => encodeGiven(`${name}[${place}]`, value))
  return encoded.find((one) => one instanceof InvalidRequest) ?? encoded.join("")
}

/** `position` is the key of an entry without its base. */
export const toCursor = (position: string): string => Base64Url.encode(position)

const readCursor = (cursor: unknown): Checked<string | null> => {
  if (cursor === undefined) return null
  const bytes = typeof cursor === "string" ? Result.getOrNull(Base64Url.decode(cursor)) : null
  const position = bytes === null ? null : decodeExactly(bytes)
  return position?.includes("\0") === true && toCursor(position) === cursor
    ? position
    : invalid("after must be the next of an earlier page of this index")
}

export const checkQuery = ({ on }: IndexSpec, given: GivenQuery): Checked<IndexQuery> => {
  const { limit = maxPage, prefix: values = [], reverse } = given
  if (!Number.isInteger(limit) || limit < 1 || limit > maxPage) {
    return invalid(`limit must be a whole number from 1 to ${maxPage}`)
  }
  if (!Array.isArray(values) || values.length > on.length) {
    return invalid(`prefix must be an array with values for the first fields of ${JSON.stringify(on)}`)
  }
  if (values.length === on.length && (given.from !== undefined || given.to !== undefined)) {
    return invalid("from and to bound the field after those of prefix, but the index has no further one")
  }
  const prefix = encodeAll("prefix", values)
  if (prefix instanceof InvalidRequest) return prefix
  const from = given.from === undefined ? "" : encodeGiven("from", given.from)
  if (from instanceof InvalidRequest) return from
  const to = given.to === undefined ? null : encodeGiven("to", given.to)
  if (to instanceof InvalidRequest) return to
  const after = readCursor(given.after)
  return after instanceof InvalidRequest ? after : { prefix, from, to, after, limit, reverse }
}

/** A `get` reads a few records, so that its error can name those that share the values. */
const namedDuplicates = 5

export const checkGetQuery = ({ on }: IndexSpec, values: unknown): Checked<IndexQuery> => {
  if (!Array.isArray(values) || values.length !== on.length) {
    return invalid(`get needs an array with one value for each field of ${JSON.stringify(on)}`)
  }
  const prefix = encodeAll("values", values)
  if (prefix instanceof InvalidRequest) return prefix
  return { prefix, from: "", to: null, after: null, limit: namedDuplicates, reverse: false }
}

export interface EntryRange {
  readonly from: string
  readonly to: string
  readonly after: string | undefined
  readonly limit: number
  readonly reverse: boolean | undefined
}

/** The options of the `list` that finds the entries. No record has values that are too long for an entry. */
export const toEntryRange = (base: string, { limit, prefix, reverse, ...query }: IndexQuery): Checked<EntryRange> => {
  const stem = base + prefix
  if (!isKey(stem)) return { from: base, to: base, after: undefined, limit, reverse }
  const [from, to] = [stem + query.from, query.to === null ? keysWith(stem).to! : stem + query.to]
  const after = query.after === null ? undefined : base + query.after
  return [from, to, after ?? base].every(isKey)
    ? { from, to, after, limit, reverse }
    : invalid("from, to or after is longer than an entry of the index can be")
}
