/** Checks the arguments of a lookup, and turns them into bounds within the entries of its index. */
import { Hash, Predicate, Result } from "effect"
import { Base64Url } from "effect/encoding"
import { InvalidRequest } from "../../DistKvError.ts"
import { maxWideTxnOperations } from "../../domain/Command.ts"
import { isKey } from "../../domain/Entry.ts"
import type { IndexSpec } from "../../domain/indexes/Definition.ts"
import { decodeExactly, encodeValue, type IndexValue, isIndexValue } from "../../domain/indexes/IndexKeys.ts"
import { toCopyKey } from "../../domain/indexes/Layout.ts"
import { keysWith } from "../../domain/KeyInterval.ts"
import { type Checked, invalid } from "../../requests/Checks.ts"
import { asksForAll } from "../../requests/lists/WholeList.ts"
import { spellBound, spellValue, Time, toTime } from "./Times.ts"

/** The options of `list` that select records. Callers without types may pass anything. */
export interface GivenQuery {
  readonly prefix?: unknown
  readonly from?: unknown
  readonly to?: unknown
  readonly after?: unknown
  readonly limit?: number | undefined
  readonly reverse?: boolean | undefined
  readonly ordered?: unknown
}

export const queryNames: ReadonlyArray<string> = [
  "prefix",
  "from",
  "to",
  "after",
  "limit",
  "reverse",
  "ordered",
  "onInvalid"
]

export type Sought = IndexValue | Time

/** A lookup whose arguments are valid. */
export interface Lookup {
  readonly prefix: ReadonlyArray<Sought | null>
  readonly from?: Sought | undefined
  readonly to?: Sought | undefined
  readonly after: string | null
  /** Infinity for all records. */
  readonly limit: number
  readonly reverse: boolean | undefined
  readonly isOrdered: boolean
}

/** Its texts lack the base of the entries, which depends on the index's id. */
export interface IndexQuery {
  readonly prefix: string
  readonly from: string
  readonly to: string | null
  readonly after: string | null
  readonly limit: number
  readonly reverse: boolean | undefined
}

export const maxPage: number = maxWideTxnOperations

/** An object stands for its JSON. */
const checkSought = (name: string, given: unknown): Checked<Sought> => {
  const isObject = Predicate.hasProperty(given, "toJSON") && Predicate.isFunction(given.toJSON)
  const value: unknown = isObject ? (given as { toJSON(): unknown }).toJSON() : given
  const time = isObject ? toTime(value) : null
  if (time !== null) return time
  return isIndexValue(value) && !(isObject && /^[+-]\d{6}-/.test(String(value))) ? value : invalid(
    `${name} must be a string, a finite number, a boolean or a valid Date of the years 0 to 9999; other values are in ` +
      "no index"
  )
}

/** From `firstNull` on, null selects the records without a value. */
const checkValues = (name: string, given: ReadonlyArray<unknown>, firstNull: number): Checked<Lookup["prefix"]> => {
  const values = Array.from(
    given,
    (one, at) => one === null && at >= firstNull ? null : checkSought(`${name}[${at}]`, one)
  )
  return values.find((one) => one instanceof InvalidRequest) ?? values as Lookup["prefix"]
}

/** `position` is the key of an entry without its base. The suffix tells the index. */
export const toCursor = (spec: IndexSpec, position: string): string =>
  `${Base64Url.encode(position)}.${(Hash.string(toCopyKey(spec)) >>> 0).toString(36)}`

const readCursor = (spec: IndexSpec, cursor: unknown): Checked<string | null> => {
  if (cursor === undefined) return null
  const bytes = typeof cursor === "string" ? Result.getOrNull(Base64Url.decode(cursor.split(".", 1)[0]!)) : null
  const position = bytes === null ? null : decodeExactly(bytes)
  return position?.includes("\0") === true && toCursor(spec, position) === cursor
    ? position
    : invalid("after must be the next of an earlier page of this index")
}

export const checkQuery = (spec: IndexSpec, given: GivenQuery): Checked<Lookup> => {
  const { nulls, on } = spec
  const { limit = maxPage, ordered = true, prefix: values = [], reverse } = given
  if (!Number.isInteger(limit) || limit < 1 || limit > maxPage) {
    return invalid(`limit must be a whole number from 1 to ${maxPage}`)
  }
  if (typeof ordered !== "boolean") return invalid("ordered must be true or false")
  if (!Array.isArray(values) || values.length > on.length) {
    return invalid(`prefix must be an array with values for the first fields of ${JSON.stringify(on)}`)
  }
  if (values.length === on.length && (given.from !== undefined || given.to !== undefined)) {
    return invalid("from and to bound the field after those of prefix, but the index has no further one")
  }
  const prefix = checkValues("prefix", values, nulls === "first" ? 1 : Infinity)
  if (prefix instanceof InvalidRequest) return prefix
  const from = given.from === undefined ? undefined : checkSought("from", given.from)
  if (from instanceof InvalidRequest) return from
  const to = given.to === undefined ? undefined : checkSought("to", given.to)
  if (to instanceof InvalidRequest) return to
  const after = readCursor(spec, given.after)
  if (after instanceof InvalidRequest) return after
  return { prefix, from, to, after, limit: asksForAll(given) ? Infinity : limit, reverse, isOrdered: ordered }
}

/** A `get` reads a few records, so that its error can name those that share the values. */
const namedDuplicates = 5

export const checkGetQuery = ({ on }: IndexSpec, values: unknown): Checked<Lookup> => {
  if (!Array.isArray(values) || values.length !== on.length) {
    return invalid(`get needs an array with one value for each field of ${JSON.stringify(on)}`)
  }
  const prefix = checkValues("values", values, Infinity)
  if (prefix instanceof InvalidRequest) return prefix
  return { prefix, after: null, limit: namedDuplicates, reverse: false, isOrdered: false }
}

/** Sorts after null, and before every value. */
const firstValue = encodeValue(false)

/** `samples` has a stored time for each field whose form is known. A bound leaves out the records without a value. */
export const toIndexQuery = (lookup: Lookup, samples: ReadonlyArray<string | null> = []): IndexQuery => {
  const { after, from, limit, prefix, reverse, to } = lookup
  const encodeBound = (bound: Sought): string =>
    encodeValue(bound instanceof Time ? spellBound(bound, samples[prefix.length] ?? null) : bound)
  return {
    prefix: prefix.map((one, at) => encodeValue(one instanceof Time ? spellValue(one, samples[at] ?? null) : one)).join(
      ""
    ),
    from: from !== undefined ? encodeBound(from) : to === undefined ? "" : firstValue,
    to: to === undefined ? null : encodeBound(to),
    after,
    limit,
    reverse
  }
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
