/**
 * The calls of the service as data, so that any protocol can carry them, and any node can be asked again.
 *
 * The arguments have passed the client's checks. A link ignores `timeout` and `idempotencyKey` in the options, and
 * takes both from the attempt.
 */
import type {
  AddMember,
  AtRevision,
  CallOptions,
  ChangeOptions,
  DeleteOptions,
  DeleteRangeOptions,
  DeleteRangeResult,
  DeleteResult,
  Footprint,
  GrantOptions,
  Lease,
  LeaseId,
  LeaseListOptions,
  LeaseOption,
  LeaseState,
  ListOptions,
  ListResult,
  ManyResult,
  Member,
  NodeId,
  NodeMetrics,
  ReadEntry,
  ReadOptions,
  Revision,
  SetOptions,
  SetResult,
  Status,
  Term,
  Txn,
  TxnResult,
  WriteOptions,
  WriteOutcome
} from "@distkv/core/internal/contract"

/** Each call's arguments before its options, its options, and its result. */
interface Signatures {
  get: [[key: string], ReadOptions & AtRevision, ReadEntry]
  getMany: [[keys: ReadonlyArray<string>], ReadOptions & AtRevision, ManyResult]
  list: [[], ListOptions & AtRevision, ListResult]
  set: [[key: string, value: Uint8Array | string], SetOptions & LeaseOption, SetResult]
  setMany: [
    [entries: ReadonlyArray<readonly [key: string, value: Uint8Array | string]>],
    WriteOptions,
    { readonly revision: Revision }
  ]
  delete: [[key: string], DeleteOptions, DeleteResult]
  deleteRange: [[], DeleteRangeOptions, DeleteRangeResult]
  txn: [[txn: Txn], WriteOptions, TxnResult]
  openSession: [[], CallOptions, { readonly session: string }]
  outcome: [[session: string, sequence: number | string], CallOptions, WriteOutcome]
  compact: [[revision: number], CallOptions, { readonly compactRevision: Revision }]
  grantLease: [[lease: GrantOptions], WriteOptions, Lease]
  keepAlive: [[ids: ReadonlyArray<LeaseId>], CallOptions, ReadonlyArray<number | null>]
  revokeLease: [[id: number], WriteOptions, { readonly revision: Revision; readonly deleted: number }]
  getLease: [[id: number], CallOptions, LeaseState]
  listLeases: [[], LeaseListOptions, ReadonlyArray<Lease>]
  status: [[], CallOptions, Status]
  metrics: [[topic?: DetailsTopic], CallOptions, NodeMetrics & NodeDetails]
  /** Only a node in the caller's own process serves it. */
  join: [[address: string], CallOptions & { readonly learner?: boolean | undefined }, Member]
  addMember: [[member: AddMember], CallOptions, Member]
  removeMember: [[id: string], ChangeOptions, void]
  promoteMember: [[id: string], ChangeOptions, Member]
  demoteMember: [[id: string], ChangeOptions, Member]
  updateAddress: [[id: string, address: string], CallOptions, Member]
  transferLeadership: [[to: string | undefined], CallOptions, { readonly leader: NodeId; readonly term: Term }]
}

export type DetailsTopic = "calls" | "redis" | "status"

/** What a node adds to its metrics for a dashboard that asks for it. */
export interface NodeDetails {
  /** The number of its reads and writes in each bucket of durations. */
  readonly calls?: { readonly read: ReadonlyArray<number>; readonly write: ReadonlyArray<number> } | undefined
  /** The details of Redis' owner. */
  readonly redis?: unknown
  /** Its status with the leader's report. Absent over HTTP, whose plain status has that report. */
  readonly status?: Status | undefined
}

export type CallName = keyof Signatures

export type Call<Name extends CallName = CallName> = {
  [N in Name]: {
    readonly name: N
    readonly args: Readonly<Signatures[N][0]>
    readonly options: Signatures[N][1] | undefined
    /** The keys of a write, which must not overtake an earlier write to them. */
    readonly footprint?: Footprint | undefined
  }
}[Name]

export type CallResult<Name extends CallName> = Signatures[Name][2]
