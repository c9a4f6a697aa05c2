/** The parts of a transaction with guards: what it compares, what it does, and what it answers. */
import { Schema } from "effect"
import { SortedKeys } from "./calls/SortedKeys.ts"
import { type Entry, Key } from "./Entry.ts"
import { Bound, KeyRange, maxDeleteRange, rangeToInterval } from "./KeyRange.ts"
import { LeaseId, Ttl } from "./Lease.ts"
import { Revision } from "./Position.ts"

/** The most entries that one txn reads, counts and deletes, all operations together. */
export const maxTxnEntries = 10_000

/** The most bytes of keys and values that one txn returns and keeps. */
export const maxTxnBytes = 16 * 1024 * 1024

/** The most entries of one list. */
export const maxListed = 10_000

/** The operator of a guard. */
export const Comparison = Schema.Literals(["=", "!=", "<", ">"])
export type Comparison = typeof Comparison.Type

/** The numbers of an entry that a guard can compare. An absent key has zeros. */
export const GuardedNumber = Schema.Literals(["version", "createRevision", "modRevision", "lease"])
export type GuardedNumber = typeof GuardedNumber.Type

/**
 * A condition on the state before the txn: about a number of an entry, about its value (compared by bytes; never true
 * for an absent key), or that a range is empty.
 */
export const TxnGuard = Schema.TaggedUnion({
  Number: { key: Key, target: GuardedNumber, comparison: Comparison, operand: Revision },
  Value: { key: Key, comparison: Comparison, operand: Schema.Uint8Array },
  Empty: { range: KeyRange }
})
export type TxnGuard = typeof TxnGuard.Type

const limitTo = (maximum: number) => Schema.Int.check(Schema.isBetween({ minimum: 1, maximum }))

/** What a set adds to a counter, and the milliseconds of the window that it begins if none is running. */
const Increment = Schema.Struct({
  by: Schema.Int.check(Schema.makeFilter((by: number) => !Object.is(by, -0) || "a record has no negative zero")),
  window: Schema.optionalKey(Ttl)
})
export type Increment = typeof Increment.Type

/**
 * An operation. `at` is the earlier revision that a read asks for, or null. A `Set` attaches its key as a `Put` does.
 * With `increment`, the store computes its value and attachment, and ignores its other options.
 */
export const TxnOperation = Schema.TaggedUnion({
  Set: {
    key: Key,
    value: Schema.Uint8Array,
    previous: Schema.Boolean,
    leaseId: Schema.NullOr(LeaseId),
    ttl: Schema.optionalKey(Ttl),
    keepLease: Schema.optionalKey(Schema.Literal(true)),
    keepValue: Schema.optionalKey(Schema.Literal(true)),
    increment: Schema.optionalKey(Increment)
  },
  Delete: { key: Key, previous: Schema.Boolean },
  DeleteRange: { range: KeyRange, limit: Schema.NullOr(limitTo(maxDeleteRange)) },
  Get: { key: Key, at: Schema.NullOr(Revision) },
  List: {
    prefix: Schema.NullOr(Key),
    from: Schema.NullOr(Bound),
    to: Schema.NullOr(Bound),
    after: Schema.NullOr(Bound),
    reverse: Schema.Boolean,
    keysOnly: Schema.Boolean,
    count: Schema.Boolean,
    limit: limitTo(maxListed),
    at: Schema.NullOr(Revision)
  }
})
export type TxnOperation = typeof TxnOperation.Type
export type TxnOperationOf<Tag extends TxnOperation["_tag"]> = Extract<TxnOperation, { readonly _tag: Tag }>

const count = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 2 ** 32 - 1 }))

/** An amount that counts against `maxTxnEntries` and `maxTxnBytes`. */
const TxnSize = Schema.Struct({ entries: count, bytes: count })
export type TxnSize = typeof TxnSize.Type

/**
 * The sizes of each branch's reads of the past, measured by the node that proposed the txn. That node could read the
 * revisions `from` to `to`. A read of another revision was not measured, so it refuses its branch.
 */
export const PastReadSizes = Schema.Struct({ from: Revision, to: Revision, whenHeld: TxnSize, otherwise: TxnSize })
export type PastReadSizes = typeof PastReadSizes.Type

/** The response to a `set`. `previous` is there if it was asked for, and null if the key did not exist. */
export interface TxnSetResponse {
  readonly created: boolean
  readonly previous?: Entry | null | undefined
}

/** The response to an `increment`. */
export interface TxnIncrementResponse {
  /** True if the key did not exist. */
  readonly created: boolean
  /** The counter after this increment. */
  readonly value: number
  /** The milliseconds from the write until the counter's window ends; null if it has none. */
  readonly endsInMs: number | null
}

/** The response to a `delete`. */
export interface TxnDeleteResponse {
  readonly deleted: boolean
  readonly previous?: Entry | null | undefined
}

/** The response to a `deleteRange`. `more` is there if it has a limit. */
export interface TxnDeleteRangeResponse {
  readonly deleted: number
  readonly more?: boolean | undefined
}

/** The response to a `list`. `count` is there if it was asked for. */
export interface TxnListResponse {
  readonly entries: ReadonlyArray<Entry>
  readonly more: boolean
  readonly count?: number | undefined
}

/** The response to any operation; that to a `get` is the entry, or null if there is none. */
export type TxnResponse =
  | TxnSetResponse
  | TxnDeleteResponse
  | TxnDeleteRangeResponse
  | TxnListResponse
  | Entry
  | null

/** Why a `set` cannot be done: its key must exist, its lease does not exist, or holds no more keys. */
export const SetFlaw = Schema.Literals(["CompareFailed", "LeaseNotFound", "TooManyEntries"])
export type SetFlaw = typeof SetFlaw.Type

/** True if the operation sets a key with a lease or a time to live, or keeps what the key has. */
export const isAttachingSet = (operation: TxnOperation): boolean =>
  operation._tag === "Set" &&
  (operation.leaseId !== null || operation.ttl !== undefined || operation.keepLease === true ||
    operation.keepValue === true)

/** True if the operation sets a key with a time to live. */
export const isTimedSet = (operation: TxnOperation): boolean => operation._tag === "Set" && operation.ttl !== undefined

export const isIncrement = (operation: TxnOperation): boolean =>
  operation._tag === "Set" && operation.increment !== undefined

/** True if the operation changes nothing, whatever the state. */
export const isRead = ({ _tag }: TxnOperation): boolean => _tag === "Get" || _tag === "List"

/** True if the operation names the revision that it reads. */
export const readsPast = (operation: TxnOperation): boolean => "at" in operation && operation.at !== null

/**
 * The first key that the operations of a branch set twice, or both set and delete; null if there is none. They may
 * delete a key twice.
 */
export const conflictIn = (operations: ReadonlyArray<TxnOperation>): Key | null => {
  const set = new Set<Key>()
  for (const operation of operations) {
    if (operation._tag !== "Set") continue
    if (set.has(operation.key)) return operation.key
    set.add(operation.key)
  }
  if (set.size === 0) return null
  let sorted: SortedKeys<Key> | undefined
  for (const operation of operations) {
    if (operation._tag === "Delete" && set.has(operation.key)) return operation.key
    if (operation._tag !== "DeleteRange") continue
    const [key] = (sorted ??= new SortedKeys([...set])).within(rangeToInterval(operation.range))
    if (key !== undefined) return key
  }
  return null
}
