/** Transactions. Guards and operations are plain data. */
import { Guard as guards, Op as operations } from "@distkv/core/internal/contract"
import type { IncrementOptions, IncrementResult } from "./Counters.ts"
import type {
  CallOptions,
  DeleteOptions,
  DeleteRangeOptions,
  DeleteRangeResult,
  DeleteResult,
  Entry,
  KeyRange,
  ListOptions,
  Page,
  SetOptions,
  SetResult,
  Value,
  WriteOptions
} from "./Keys.ts"
import type { GrantOptions } from "./Leases.ts"

/** The comparison of a guard. */
export type Comparison = "=" | "!=" | "<" | ">"

/** A condition on the state before a txn. */
export type Guard =
  | {
    readonly key: string
    readonly target: "version" | "createRevision" | "modRevision" | "lease"
    readonly op: Comparison
    readonly operand: number
  }
  | { readonly key: string; readonly target: "value"; readonly op: Comparison; readonly operand: Value }
  | { readonly empty: KeyRange }

/** Makes guards. An absent key has the version, revisions and lease 0. */
export const Guard: {
  readonly version: (key: string, op: Comparison, operand: number) => Guard
  readonly createRevision: (key: string, op: Comparison, operand: number) => Guard
  readonly modRevision: (key: string, op: Comparison, operand: number) => Guard
  readonly lease: (key: string, op: Comparison, operand: number) => Guard
  /** Compares the value by its bytes. It does not hold for an absent key, whatever the comparison. */
  readonly value: (key: string, op: Comparison, operand: Value) => Guard
  readonly absent: (key: string) => Guard
  readonly present: (key: string) => Guard
  /** No key exists in the range. */
  readonly empty: (range: KeyRange) => Guard
} = guards

/** The options of a call that apply to the operation of the same name. */
export type OpOptions<Options extends CallOptions> = Omit<
  Options,
  keyof WriteOptions | "ifRevision" | "consistency" | "minRevision"
>

/** The result of `Op.set`. */
export interface SetOp {
  readonly set: { readonly key: string; readonly value: Value } & OpOptions<SetOptions>
}
/** The result of `Op.increment`: a set whose value the store computes. */
export interface IncrementOp {
  readonly set: { readonly key: string; readonly value: ""; readonly increment: OpOptions<IncrementOptions> }
}
/** The result of `Op.delete`. */
export interface DeleteOp {
  readonly delete: { readonly key: string } & OpOptions<DeleteOptions>
}
/** The result of `Op.deleteRange`. */
export interface DeleteRangeOp {
  readonly deleteRange: OpOptions<DeleteRangeOptions>
}
/** The result of `Op.get`. */
export interface GetOp {
  readonly get: { readonly key: string; readonly atRevision?: number | undefined }
}
/** The result of `Op.list`. */
export interface ListOp {
  readonly list: OpOptions<ListOptions>
}

/** An operation of a txn. */
export type Op = SetOp | DeleteOp | DeleteRangeOp | GetOp | ListOp

/** Makes operations. */
export const Op = operations as {
  readonly set: (key: string, value: Value, options?: OpOptions<SetOptions>) => SetOp
  readonly increment: (key: string, options?: OpOptions<IncrementOptions>) => IncrementOp
  readonly delete: (key: string, options?: OpOptions<DeleteOptions>) => DeleteOp
  readonly deleteRange: (options: OpOptions<DeleteRangeOptions>) => DeleteRangeOp
  readonly get: (key: string, options?: { readonly atRevision?: number | undefined }) => GetOp
  readonly list: (options?: OpOptions<ListOptions>) => ListOp
}

/** The conditions of a txn. */
export type Guards = ReadonlyArray<Guard>
/** The operations of one branch, in order. */
export type Ops = ReadonlyArray<Op>

/** If all guards hold, the operations of `then` are executed, otherwise those of `else`. */
export interface Txn<If extends Guards = Guards, Then extends Ops = Ops, Else extends Ops = Ops> {
  readonly if?: If | undefined
  readonly then?: Then | undefined
  readonly else?: Else | undefined
  /** Grants a lease in the same commit if all guards hold. `then` must attach a key to it. */
  readonly grant?: GrantOptions & { readonly id: number } | undefined
}

/** The response to an operation; null for a `get` of an absent key. */
export type OpResponse<O> = O extends IncrementOp ? Omit<IncrementResult, "revision"> & Pick<SetResult, "created">
  : O extends SetOp ? Omit<SetResult, "revision">
  : O extends DeleteOp ? Omit<DeleteResult, "revision">
  : O extends DeleteRangeOp ? Omit<DeleteRangeResult, "revision">
  : O extends ListOp ? Page
  : Entry | null

/** The result of a txn that has executed this branch. */
export interface Executed<Succeeded extends boolean, Branch extends Ops> {
  readonly succeeded: Succeeded
  /** The store's revision right after the txn. */
  readonly revision: number
  readonly responses: { readonly [I in keyof Branch]: OpResponse<Branch[I]> }
}

/** The result of `txn`. `succeeded` tells which branch was executed; without guards, it is always the first one. */
export type TxnResult<If extends Guards = Guards, Then extends Ops = Ops, Else extends Ops = Ops> =
  | Executed<true, Then>
  | (If extends readonly [] ? never : Executed<false, Else>)
