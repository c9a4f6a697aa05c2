/** Transactions, as callers of `DistKv.txn` write them. */
import type { AttachOptions, GrantOptions, LeaseOption, SetOptions } from "./DistKv.ts"
import { capture } from "./domain/calls/Capture.ts"
import type { Entry } from "./domain/Entry.ts"
import type { DurationInput } from "./domain/Milliseconds.ts"
import type { Revision } from "./domain/Position.ts"
import type {
  Comparison,
  GuardedNumber,
  TxnDeleteRangeResponse,
  TxnDeleteResponse,
  TxnIncrementResponse,
  TxnListResponse,
  TxnSetResponse
} from "./domain/Txn.ts"

export type {
  Comparison,
  TxnDeleteRangeResponse,
  TxnDeleteResponse,
  TxnListResponse,
  TxnSetResponse
} from "./domain/Txn.ts"

/** A range of keys: exactly one of `prefix` (not empty), `from` and/or `to`, `all`. */
export interface TxnRange {
  readonly prefix?: string | undefined
  /** Inclusive. */
  readonly from?: string | undefined
  /** Exclusive. */
  readonly to?: string | undefined
  readonly all?: true | undefined
}

/** A condition on the state before the txn. Make it with the functions of the same name. */
export type Guard =
  | { readonly key: string; readonly target: GuardedNumber; readonly op: Comparison; readonly operand: number }
  | {
    readonly key: string
    readonly target: "value"
    readonly op: Comparison
    readonly operand: Uint8Array | string
  }
  | { readonly empty: TxnRange }

const numberGuard = (target: GuardedNumber) => (key: string, op: Comparison, operand: number): Guard => ({
  key,
  target,
  op,
  operand
})

/** Makes guards. An absent key has the version, revisions and lease 0. */
export const Guard = {
  version: numberGuard("version"),
  createRevision: numberGuard("createRevision"),
  modRevision: numberGuard("modRevision"),
  lease: numberGuard("lease"),
  /** Compares the value by its bytes. It does not hold for an absent key, whatever the comparison. */
  value: (key: string, op: Comparison, operand: Uint8Array | string): Guard => ({
    key,
    target: "value",
    op,
    operand: capture(operand)
  }),
  absent: (key: string): Guard => ({ key, target: "version", op: "=", operand: 0 }),
  present: (key: string): Guard => ({ key, target: "version", op: ">", operand: 0 }),
  /** No key exists in the range. */
  empty: (range: TxnRange): Guard => ({ empty: capture(range) })
}

/** The options of `DistKv.set` that apply to a txn. */
export interface TxnSetOptions extends AttachOptions, LeaseOption, Pick<SetOptions, "previous" | "keepValue"> {}

/** The options of `Op.increment`. */
export interface TxnIncrementOptions {
  /** A whole number, which may be negative or 0. Default: 1. */
  readonly by?: number | undefined
  /** The counter ends this long after its first increment, and then begins at 0 again. A running window is kept. */
  readonly window?: DurationInput | undefined
}

/** The options of `Op.delete`. */
export interface TxnDeleteOptions {
  /** Return the entry that was deleted. */
  readonly previous?: boolean | undefined
}

/** The options of `Op.deleteRange`. */
export interface TxnDeleteRangeOptions extends TxnRange {
  /** Delete at most this many entries, 1 to 10,000, from the first one on. */
  readonly limit?: number | undefined
}

/** The options of `Op.get`. */
export interface TxnGetOptions {
  /** The revision to read, as long as the history is kept. */
  readonly atRevision?: number | undefined
}

/** The options of `DistKv.list` that select entries. */
export interface TxnListOptions extends TxnGetOptions {
  readonly prefix?: string | undefined
  readonly from?: string | undefined
  readonly to?: string | undefined
  readonly after?: string | undefined
  readonly limit?: number | undefined
  readonly keysOnly?: boolean | undefined
  readonly reverse?: boolean | undefined
  readonly count?: boolean | undefined
}

/** Sets a key in a transaction. `Op.set` creates it. */
export interface SetOp {
  readonly set: { readonly key: string; readonly value: Uint8Array | string } & TxnSetOptions
}
/** Adds to a counter in a transaction: a set whose value the store computes. `Op.increment` creates it. */
export interface IncrementOp {
  readonly set: { readonly key: string; readonly value: ""; readonly increment: TxnIncrementOptions }
}
/** Deletes a key in a transaction. `Op.delete` creates it. */
export interface DeleteOp {
  readonly delete: { readonly key: string } & TxnDeleteOptions
}
/** Deletes a range in a transaction. `Op.deleteRange` creates it. */
export interface DeleteRangeOp {
  readonly deleteRange: TxnDeleteRangeOptions
}
/** Reads a key in a transaction. `Op.get` creates it. */
export interface GetOp {
  readonly get: { readonly key: string } & TxnGetOptions
}
/** Reads a range in a transaction. `Op.list` creates it. */
export interface ListOp {
  readonly list: TxnListOptions
}

/** An operation of a txn. Make it with the functions of the same name. */
export type Op = SetOp | DeleteOp | DeleteRangeOp | GetOp | ListOp

/** Makes operations. They have the options of the calls of the same name, as far as those apply to a txn. */
export const Op = {
  set: (key: string, value: Uint8Array | string, options?: TxnSetOptions): SetOp => ({
    set: { ...capture(options), key, value: capture(value) }
  }),
  increment: (key: string, options: TxnIncrementOptions = {}): IncrementOp => ({
    set: { key, value: "", increment: capture(options) }
  }),
  delete: (key: string, options?: TxnDeleteOptions): DeleteOp => ({ delete: { ...capture(options), key } }),
  deleteRange: (options: TxnDeleteRangeOptions): DeleteRangeOp => ({ deleteRange: capture(options) }),
  get: (key: string, options?: TxnGetOptions): GetOp => ({ get: { ...capture(options), key } }),
  list: (options: TxnListOptions = {}): ListOp => ({ list: capture(options) })
}

/** The operations of one branch of a transaction, in order. */
export type Ops = ReadonlyArray<Op>
/** The conditions of a transaction. It succeeds if all of them hold. */
export type Guards = ReadonlyArray<Guard>

/** If all guards hold, the operations of `then` are executed, otherwise those of `else`. */
export interface Txn<If extends Guards = Guards, Then extends Ops = Ops, Else extends Ops = Ops> {
  readonly if?: If | undefined
  readonly then?: Then | undefined
  readonly else?: Else | undefined
  /**
   * Grants a lease in the same commit if all guards hold. `then` must attach a key to it. The txn fails with
   * `InvalidRequest` if the lease exists, or `ttl` is below the minimum.
   */
  readonly grant?: GrantOptions & { readonly id: number } | undefined
}

/** The response to an operation; null for a `get` of an absent key. */
export type ResponseOf<O> = O extends IncrementOp ? TxnIncrementResponse
  : O extends SetOp ? TxnSetResponse
  : O extends DeleteOp ? TxnDeleteResponse
  : O extends DeleteRangeOp ? TxnDeleteRangeResponse
  : O extends ListOp ? TxnListResponse
  : Entry | null

/** The responses to the operations of a branch, in their order. */
export type Responses<Branch extends Ops> = { readonly [I in keyof Branch]: ResponseOf<Branch[I]> }

interface Executed<Succeeded extends boolean, Branch extends Ops> {
  readonly succeeded: Succeeded
  readonly revision: Revision
  readonly responses: Responses<Branch>
}

/**
 * `succeeded` tells which branch was executed; without guards, it is always the first one. `revision` is the store's
 * revision right after the txn.
 */
export type TxnResult<If extends Guards = Guards, Then extends Ops = Ops, Else extends Ops = Ops> =
  | Executed<true, Then>
  | (If extends readonly [] ? never : Executed<false, Else>)
