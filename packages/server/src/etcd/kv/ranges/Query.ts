/** The meaning of a `RangeRequest`: its keys, and the filters, order and limit that choose among their entries. */
import { compareKeys, type Entry } from "@distkv/core"
import { type Status, statuses } from "../../calls/Status.ts"
import type { Received, Sent } from "../../wire/MessageTypes.ts"
import { type Selection, selectKeys } from "../Keys.ts"
import { toKeyValue } from "../KeyValues.ts"

type Request = Received<"RangeRequest">
export type Order = (a: Entry, b: Entry) => number

export interface Query {
  readonly keys: Selection | null
  /** Undefined for the present. */
  readonly at: number | undefined
  /** `Infinity` without one, and 0 if only the count is wanted. */
  readonly limit: number
  readonly filter: ((entry: Entry) => boolean) | null
  /** Null for the order of the keys. */
  readonly order: Order | null
  /** The keys are in descending order. */
  readonly reverse: boolean
  readonly keysOnly: boolean
  /** True if the answer or the order needs the values. */
  readonly needsValues: boolean
}

/** All entries of some keys. */
export const queryAll = (keys: Selection | null, needsValues = true): Query => ({
  keys,
  at: undefined,
  limit: Infinity,
  filter: null,
  order: null,
  reverse: false,
  keysOnly: !needsValues,
  needsValues
})

const [none, ascending, descending] = [0, 1, 2]
const [byKey, byValue] = [0, 4]

/** By the number of the `SortTarget`. */
const targets: ReadonlyArray<Order> = [
  (a, b) => compareKeys(a.key, b.key),
  (a, b) => a.version - b.version,
  (a, b) => a.createRevision - b.createRevision,
  (a, b) => a.modRevision - b.modRevision,
  (a, b) => Buffer.compare(a.value, b.value)
]

/** Like etcd 3.4 and 3.5, it ignores an unknown order. */
const parseOrder = ({ sort_order, sort_target }: Request): Order | null => {
  if (sort_target === byKey) return null
  const compare = targets[sort_target]!
  return sort_order === descending
    ? (a, b) => compare(b, a)
    : sort_order === none || sort_order === ascending
    ? compare
    : null
}

/** A bound of 0 is none. */
const isBetween = (least: number, value: number, most: number): boolean =>
  value >= least && (most === 0 || value <= most)

const parseFilter = (request: Request): Query["filter"] => {
  const { max_create_revision, max_mod_revision, min_create_revision, min_mod_revision } = request
  if (min_mod_revision === 0 && max_mod_revision === 0 && min_create_revision === 0 && max_create_revision === 0) {
    return null
  }
  return ({ createRevision, modRevision }) =>
    isBetween(min_mod_revision, modRevision, max_mod_revision) &&
    isBetween(min_create_revision, createRevision, max_create_revision)
}

export const parseQuery = (request: Request): Query | Status => {
  const { count_only, key, keys_only, limit, revision, sort_order, sort_target } = request
  if (key.length === 0) return statuses.emptyKey
  if (targets[sort_target] === undefined) return statuses.invalidSort
  const keys = selectKeys(key, request.range_end)
  const at = revision > 0 ? revision : undefined
  if (count_only) return { ...queryAll(keys, false), at, limit: 0 }
  return {
    keys,
    at,
    limit: limit > 0 ? limit : Infinity,
    filter: parseFilter(request),
    order: parseOrder(request),
    reverse: sort_target === byKey && sort_order === descending,
    keysOnly: keys_only,
    needsValues: !keys_only || sort_target === byValue
  }
}

/** True if the answer is the first entries and a count, so that the rest of the range need not be read. */
export const isPage = ({ filter, limit, order }: Query): boolean =>
  limit < Infinity && filter === null && order === null

export const toKeyValues = ({ keysOnly }: Query, entries: ReadonlyArray<Entry>): ReadonlyArray<Sent<"KeyValue">> =>
  entries.map(keysOnly ? (entry) => ({ ...toKeyValue(entry), value: undefined }) : toKeyValue)

/**
 * Answers from entries in the order of the scan: all of the range, or for a page at least its own. Entries that are
 * equal by `order` stay in the order of their keys.
 */
export const answerQuery = (
  query: Query,
  header: Sent<"ResponseHeader"> | Uint8Array,
  entries: ReadonlyArray<Entry>,
  count: number = entries.length
): Sent<"RangeResponse"> => {
  const { filter, limit, order } = query
  const matching = filter === null ? entries : entries.filter(filter)
  const sorted = order === null ? matching : matching.toSorted(order)
  const kvs = toKeyValues(query, sorted.length > limit ? sorted.slice(0, limit) : sorted)
  return { header, kvs, more: hasMore(query, count, matching.length), count }
}

/** `matching` is the number of entries that were read and passed the filter. */
export const hasMore = (query: Query, count: number, matching: number): boolean =>
  query.limit > 0 && (query.filter === null ? count : matching) > query.limit
