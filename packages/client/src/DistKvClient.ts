/** A client of the HTTP interface. Its calls have the same options and results as those of `DistKv`. */
import {
  type AddMember,
  type AtRevision,
  type CallOptions,
  type ChangeOptions,
  type Compacted,
  type DeleteOptions,
  type DeleteRangeOptions,
  type DeleteRangeResult,
  type DeleteResult,
  type DistKvError,
  type Guards,
  type IfLeased,
  type IfPast,
  type InvalidRequest,
  type LeaseNotFound,
  type LeaseOption,
  type ListOptions,
  type ListResult,
  type Ops,
  type ReadEntry,
  type ReadOptions,
  type Revision,
  type SetOptions,
  type SetResult,
  type Txn,
  type TxnResult,
  type WriteOptions,
  type WriteOutcome
} from "@distkv/core/internal/contract"
import { Context, Effect, Layer } from "effect"
import type { Unreachable } from "./calls/Unreachable.ts"
import type { ClientOptions } from "./connections/ClientOptions.ts"
import type { ClusterJson, MemberChangedJson, TransferredJson } from "./contract/Wire.ts"
import { makeClientCalls } from "./failover/ClientCalls.ts"
import { connect } from "./failover/Connect.ts"
import type { LeaseClient } from "./LeaseCalls.ts"
import type { TokenClient } from "./TokenCalls.ts"

/** The errors of calls over HTTP: the node's own error, or `Unreachable` if no node could be reached. */
export type ClientError = DistKvError | Unreachable

/** A client that makes no more calls than this, like a command, opens no WebSocket. */
const httpCalls = 8

// The key is that of 0.9.0, so that a copy of that version in the same process finds the same service.
/** The service of a client: the calls of the HTTP interface, with failover between endpoints. */
export class DistKvClient extends Context.Service<DistKvClient, {
  readonly get: <At extends number | undefined = undefined>(
    key: string,
    options?: ReadOptions & AtRevision<At>
  ) => Effect.Effect<ReadEntry, ClientError | IfPast<At>>
  readonly set: <Id extends number | undefined = undefined>(
    key: string,
    value: Uint8Array | string,
    options?: SetOptions & LeaseOption<Id>
  ) => Effect.Effect<SetResult, ClientError | IfLeased<Id>>
  readonly delete: (key: string, options?: DeleteOptions) => Effect.Effect<DeleteResult, ClientError>
  readonly list: <At extends number | undefined = undefined>(
    options?: ListOptions & AtRevision<At>
  ) => Effect.Effect<ListResult, ClientError | IfPast<At>>
  readonly deleteRange: (options: DeleteRangeOptions) => Effect.Effect<DeleteRangeResult, ClientError>
  readonly txn: <
    const If extends Guards = readonly [],
    const Then extends Ops = readonly [],
    const Else extends Ops = readonly []
  >(
    txn: Txn<If, Then, Else>,
    options?: WriteOptions
  ) => Effect.Effect<TxnResult<If, Then, Else>, ClientError | Compacted | LeaseNotFound>
  /**
   * Opens a session. Writes with an idempotency key of a session are retried, at other endpoints too, if their reply is
   * lost.
   */
  readonly openSession: (options?: CallOptions) => Effect.Effect<{ readonly session: string }, ClientError>
  readonly outcome: (
    session: string,
    sequence: number | string,
    options?: CallOptions
  ) => Effect.Effect<WriteOutcome, ClientError>
  readonly compact: (
    revision: number,
    options?: CallOptions
  ) => Effect.Effect<{ readonly compactRevision: Revision }, ClientError | Compacted>
  readonly leases: LeaseClient
  readonly tokens: TokenClient
  /** The cluster as the answering node sees it. Works without a quorum. */
  readonly cluster: (options?: CallOptions) => Effect.Effect<ClusterJson, ClientError>
  readonly addMember: (member: AddMember, options?: CallOptions) => Effect.Effect<MemberChangedJson, ClientError>
  readonly removeMember: (id: string, options?: ChangeOptions) => Effect.Effect<void, ClientError>
  readonly promoteMember: (id: string, options?: ChangeOptions) => Effect.Effect<MemberChangedJson, ClientError>
  readonly demoteMember: (id: string, options?: ChangeOptions) => Effect.Effect<MemberChangedJson, ClientError>
  readonly updateAddress: (
    id: string,
    address: string,
    options?: CallOptions
  ) => Effect.Effect<MemberChangedJson, ClientError>
  readonly transfer: (
    to?: string,
    options?: CallOptions
  ) => Effect.Effect<typeof TransferredJson.Type, ClientError>
  /** Switches all features of this version on, so that the cluster can no longer be rolled back. */
  readonly finishUpgrade: (options?: CallOptions) => Effect.Effect<void, ClientError>
}>()("@distkv/server/DistKvClient") {
  /** A client of these endpoints. Fails if one of them is not a URL or `HOST:PORT`. */
  static readonly make = (options: ClientOptions): Effect.Effect<typeof DistKvClient.Service, InvalidRequest> =>
    Effect.map(connect(options, httpCalls), makeClientCalls)

  static readonly layer = (options: ClientOptions): Layer.Layer<DistKvClient, InvalidRequest> =>
    Layer.effect(DistKvClient, DistKvClient.make(options))
}
