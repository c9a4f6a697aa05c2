/** `@distkv/core`: the service, its ports and their types. `packages/distkv/src` lists the names that are public. */
export type { ValueFormat } from "./collections/Codec.ts"
export { Collection } from "./collections/Collection.ts"
export type {
  CollectionEntriesOptions,
  CollectionEntry,
  CollectionEvent,
  CollectionListOptions,
  CollectionMessage,
  CollectionPage,
  CollectionRange,
  CollectionWatchOptions,
  UpdateError,
  UpdateOptions,
  UpdateResult
} from "./collections/CollectionCalls.ts"
export { DecodeFailed } from "./collections/DecodeFailed.ts"
export type {
  CollectionIndex,
  CollectionIndexes,
  IndexDefinitions,
  IndexListOptions,
  IndexRange,
  IndexTypes,
  TransactionIndexes,
  UniqueIndex
} from "./collections/indexes/IndexCalls.ts"
export {
  type AddMember,
  type AtRevision,
  type AttachOptions,
  type CallOptions,
  type ChangeOptions,
  type Consistency,
  type DeleteOptions,
  type DeleteRangeOptions,
  type DeleteRangeResult,
  type DeleteResult,
  DistKv,
  type EntriesOptions,
  type EntryChange,
  type IdempotencyKey,
  type IfLeased,
  type IfPast,
  type JoinOptions,
  type LeaseOption,
  type ListOptions,
  type ListResult,
  type ManyResult,
  type ModifyResult,
  type RangeOptions,
  type ReadEntry,
  type ReadInfo,
  type ReadOptions,
  type SetOptions,
  type SetResult,
  type WriteOptions,
  type WriteOutcome
} from "./DistKv.ts"
export { settingsConfig } from "./DistKvConfig.ts"
export {
  AlreadyOpened,
  type Applied,
  type ClusterError,
  Compacted,
  CompareFailed,
  DeadlineExceeded,
  DistKvError,
  Forbidden,
  InvalidRequest,
  isStorageFailed,
  isToBeReplaced,
  KeyNotFound,
  LeaseExists,
  LeaseNotFound,
  LockLost,
  LockTimeout,
  MembershipRejected,
  NoLeader,
  NotFound,
  OutcomeUnknown,
  Overloaded,
  type ReadError,
  type ServiceError,
  SessionExpired,
  Shutdown,
  type StartError,
  StorageFailed,
  StorageFull,
  Unauthorized,
  type WriteError
} from "./DistKvError.ts"
export { DistKvLayer } from "./DistKvLayer.ts"
export type { GrantOptions, HeldLease, HoldLease, Lease, LeaseListOptions, Leases, LeaseState } from "./DistKvLeases.ts"
export type {
  Contender,
  ElectedLeader,
  Election,
  Guarded,
  HoldOptions,
  InvalidValue,
  Leadership,
  Live,
  LiveMap,
  LiveMapState,
  LiveOptions,
  LiveStatus,
  LiveValue,
  LiveValueState,
  Lock,
  LockError,
  LockOptions,
  Recipes,
  TryLockOptions,
  WaitOptions,
  WhileLeaderOptions
} from "./DistKvRecipes.ts"
export {
  defaultLimits,
  defaultSettings,
  type JoinStart,
  Limits,
  type PeersStart,
  Settings,
  type SettingsInput,
  Start
} from "./DistKvSettings.ts"
export type {
  MemberStatus,
  NodeMetrics,
  Readiness,
  ReplicaStatus,
  RoleName,
  Status,
  StoreMetrics
} from "./DistKvStatus.ts"
export type { Changes, ReplacedEntry, WatchEvent, WatchMessage, WatchOptions, WatchRange } from "./DistKvWatch.ts"
export { maxDeleteRange, maxTxnOperations, Outcome, SessionOwner } from "./domain/Command.ts"
export { compareKeys, Entry, type EntryMetadata, isKey, Key, maxKeyBytes, withoutValue } from "./domain/Entry.ts"
export { ownFeatures } from "./domain/Features.ts"
export type { EventPage, HistoryEvent, HistoryPlace, PreviousEntry } from "./domain/HistoryEvent.ts"
export type { HostPort } from "./domain/HostPort.ts"
export { Address, ClusterId, Identity, Incarnation, NodeId, PublicKey, Refusal } from "./domain/Identity.ts"
export { LeaseId, maxLeaseKeys, maxTtlMs } from "./domain/Lease.ts"
export type { LogEntry } from "./domain/LogEntry.ts"
export { SnapshotProgress } from "./domain/MemberReport.ts"
export { emptyMembership, Member, MemberChange, Membership, Standing, Tombstone } from "./domain/Membership.ts"
export type { DurationInput } from "./domain/Milliseconds.ts"
export type { OverloadReason } from "./domain/overload/Reason.ts"
export {
  directoryOf,
  envelopeOf,
  firstCallId,
  type Introduction,
  judgePeer,
  maySay,
  type PeerIdentity,
  type PeerStanding,
  removedNotice
} from "./domain/PeerDirectory.ts"
export {
  AdminCommand,
  AdminResult,
  type AppendRequest,
  type Envelope,
  ForwardResult,
  laneOf,
  Link,
  type PeerMessage,
  type PeerMessageOf
} from "./domain/PeerMessage.ts"
export {
  after,
  before,
  isMemberSession,
  LogId,
  LogIndex,
  logStart,
  Revision,
  SessionId,
  Term
} from "./domain/Position.ts"
export { AccessRole, type Rights } from "./domain/Rights.ts"
export { type SessionRow, SessionRowMap } from "./domain/SessionRow.ts"
export { MalformedSnapshot, SnapshotHeader, SnapshotId, type SnapshotRow } from "./domain/Snapshot.ts"
export type {
  Comparison,
  TxnDeleteRangeResponse,
  TxnDeleteResponse,
  TxnIncrementResponse,
  TxnListResponse,
  TxnResponse,
  TxnSetResponse
} from "./domain/Txn.ts"
export { maxMessageBytes } from "./formats/MessageLayout.ts"
export { decodeMessage, encodeMessage, MalformedMessage, SharedEncoding } from "./formats/PeerCodec.ts"
export { entryAt, flawOfRecord, readRecord } from "./formats/RecordCodec.ts"
export { type SnapshotHandler, SnapshotReader } from "./formats/SnapshotReader.ts"
export { SnapshotWriter } from "./formats/SnapshotWriter.ts"
export { version } from "./node/RaftNode.ts"
export { Discovery } from "./ports/Discovery.ts"
export {
  flawOfWrite,
  type HardState,
  initialHardState,
  type LogSize,
  LogStore,
  type LogWrite,
  type RecoveredLog,
  type TermRun
} from "./ports/LogStore.ts"
export * as MemoryLogStore from "./ports/MemoryLogStore.ts"
export * as MemoryStateStore from "./ports/MemoryStateStore.ts"
export * as MemoryTransport from "./ports/MemoryTransport.ts"
export * as StateSnapshot from "./ports/StateSnapshot.ts"
export {
  type Checkpoint,
  type DeletedKey,
  type EntryCopy,
  headerOfState,
  type HistoryEvents,
  type IncomingSnapshot,
  type KeyCount,
  metaOfSnapshot,
  type PastEvent,
  type PastStore,
  type Scan,
  type SnapshotContent,
  SnapshotUnwritten,
  type StateMeta,
  type StateSpace,
  StateStore,
  type StoredMetadata,
  type StoredSnapshot,
  withoutHistory
} from "./ports/StateStore.ts"
export {
  type DurableClaim,
  type Meetings,
  type Met,
  type OpenTransport,
  type PeerTraffic,
  type Timing,
  Transport
} from "./ports/Transport.ts"
export { Counter } from "./recipes/counters/Counter.ts"
export type { IncrementError, IncrementResult } from "./recipes/counters/Increment.ts"
export type { IncrementOptions } from "./recipes/counters/Sums.ts"
export { LockHolder } from "./recipes/Holder.ts"
export { awaitReady, type ReadyOptions } from "./recipes/Ready.ts"
export { checkSettings } from "./replicas/CheckSettings.ts"
export { Transaction, type TransactionRunner } from "./transactions/Transaction.ts"
export type {
  TransactionCollection,
  TransactionError,
  TransactionListOptions,
  TransactionSetOptions
} from "./transactions/TransactionCalls.ts"
export {
  type DeleteOp,
  type DeleteRangeOp,
  type GetOp,
  Guard,
  type Guards,
  type IncrementOp,
  type ListOp,
  Op,
  type Ops,
  type ResponseOf,
  type Responses,
  type SetOp,
  type Txn,
  type TxnDeleteOptions,
  type TxnDeleteRangeOptions,
  type TxnGetOptions,
  type TxnIncrementOptions,
  type TxnListOptions,
  type TxnRange,
  type TxnResult,
  type TxnSetOptions
} from "./Txn.ts"
