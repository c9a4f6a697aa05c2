/**
 * `@distkv/core/internal/contract`: all that the client needs of core, and closed to users. It has the service's type,
 * the errors, the checks of arguments and the recipes, and loads neither Raft nor the store.
 */
export { type Codec, plainCodec, type Replaced, type ValueFormat } from "./collections/Codec.ts"
export { Collection, makeCollection } from "./collections/Collection.ts"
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
export { Copier } from "./collections/Copy.ts"
export { DecodeFailed } from "./collections/DecodeFailed.ts"
export { toGist } from "./collections/fields/Places.ts"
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
export type { AnyIndex } from "./collections/indexes/Lookups.ts"
export { describeJsonLoss, isPlainObject } from "./collections/Json.ts"
export { findKeyspace, toKeyspaceField } from "./collections/Keyspace.ts"
export {
  type AddMember,
  type AtRevision,
  type CallOptions,
  type ChangeOptions,
  type Consistency,
  type DeleteOptions,
  type DeleteRangeOptions,
  type DeleteRangeResult,
  type DeleteResult,
  DistKv,
  type EntriesOptions,
  type IdempotencyKey,
  type IfLeased,
  type IfPast,
  type LeaseOption,
  type ListOptions,
  type ListResult,
  type ManyResult,
  type ReadEntry,
  type ReadOptions,
  type SetOptions,
  type SetResult,
  type WriteOptions,
  type WriteOutcome
} from "./DistKv.ts"
export {
  type ClusterError,
  Compacted,
  CompareFailed,
  DeadlineExceeded,
  DistKvError,
  Forbidden,
  InvalidRequest,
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
  StorageFailed,
  StorageFull,
  Unauthorized,
  type WriteError
} from "./DistKvError.ts"
export type { GrantOptions, Lease, LeaseListOptions, LeaseState } from "./DistKvLeases.ts"
export type { ElectedLeader, Leadership, Live, LiveMap, LiveValue, LiveValueState, Lock } from "./DistKvRecipes.ts"
export type { MemberStatus, NodeMetrics, Status } from "./DistKvStatus.ts"
export type { ReplacedEntry, WatchEvent, WatchMessage, WatchOptions, WatchRange } from "./DistKvWatch.ts"
export { capture, captureValue, findUnknownName } from "./domain/calls/Capture.ts"
export { CopySchedule } from "./domain/calls/CopySchedule.ts"
export { findFootprint, type Footprint } from "./domain/calls/Footprint.ts"
export { findClaim, JobClaim } from "./domain/calls/JobClaim.ts"
export { nameThrown } from "./domain/calls/nameThrown.ts"
export { referenceHandles, trackHandle } from "./domain/calls/OpenHandles.ts"
export { describeThrown, isByteArray, isError } from "./domain/calls/Realms.ts"
export { type Turn, WriteOrder } from "./domain/calls/WriteOrder.ts"
export { type Command, maxTxnOperations, maxWideTxnOperations } from "./domain/Command.ts"
export { Entry, isKey, Key, keyRule } from "./domain/Entry.ts"
export { type HostPort, parseEndpoint, parseHostPort } from "./domain/HostPort.ts"
export { httpStatusOf } from "./domain/HttpStatus.ts"
export { Address, ClusterId, Incarnation, NodeId, PublicKey, Refusal } from "./domain/Identity.ts"
export { IndexStatus } from "./domain/indexes/Definition.ts"
export { findIndexRequest, findIndexStatuses, IndexRequest } from "./domain/indexes/IndexRequest.ts"
export { LeaseId, maxLeasesAtOnce, Ttl } from "./domain/Lease.ts"
export { SnapshotProgress } from "./domain/MemberReport.ts"
export { Member, MemberChange, Standing } from "./domain/Membership.ts"
export { defaultTimeoutMs, type DurationInput, maxTimerMs, millisOf, monotonicMs } from "./domain/Milliseconds.ts"
export { partition } from "./domain/order/Partition.ts"
export { Backlog } from "./domain/overload/Backlog.ts"
export { PacedRefusals } from "./domain/overload/PacedRefusals.ts"
export { overloadReasons, shedRetryMs } from "./domain/overload/Reason.ts"
export { LogIndex, Revision, Term } from "./domain/Position.ts"
export { AccessRole, type Rights } from "./domain/Rights.ts"
export * as SettingText from "./domain/SettingText.ts"
export { isTokenName, type Token, TokenName, tokenNameRule } from "./domain/Token.ts"
export type { Comparison, TxnResponse } from "./domain/Txn.ts"
export { Counter } from "./recipes/counters/Counter.ts"
export type { IncrementError, IncrementResult } from "./recipes/counters/Increment.ts"
export { findSums, type IncrementOptions } from "./recipes/counters/Sums.ts"
export { LockHolder, maxHostLength } from "./recipes/Holder.ts"
export { leaseOver } from "./recipes/leases/HeldLease.ts"
export { KeepAliveBatch } from "./recipes/leases/KeepAliveBatch.ts"
export { modifyOver } from "./recipes/Modify.ts"
export { awaitReady, type ReadyOptions } from "./recipes/Ready.ts"
export { withRecipes } from "./recipes/Recipes.ts"
export { now as monotonicNow } from "./recipes/Store.ts"
export { bindToCaller } from "./recipes/ThisProcess.ts"
export { makeShedCounter } from "./recipes/waiting/ShedCounter.ts"
export { answered } from "./requests/answered.ts"
export { capturing, withCapturedArguments } from "./requests/CapturedCalls.ts"
export { type Checked, checkKeys, readMillis } from "./requests/Checks.ts"
export { checkKeepAlives } from "./requests/KeepAliveChecks.ts"
export { checkLeaseList } from "./requests/LeaseListChecks.ts"
export { escapeLogText } from "./requests/LogText.ts"
export { CallOrder } from "./requests/order/CallOrder.ts"
export * as Requests from "./requests/Requests.ts"
export {
  type CallTable,
  type DescribeCall,
  describeCollection,
  describeIndexCalls,
  describeQueue,
  describeSchedule,
  electionCalls,
  leaseCalls,
  scheduleCalls,
  storeCalls,
  wrapCalls
} from "./requests/slips/Accesses.ts"
export { hasOpenRuns, type OuterCalls } from "./requests/slips/OuterCalls.ts"
export { type CallSite, captureCallSite, warnOfSlip } from "./requests/slips/SlipWarnings.ts"
export { identifyStore } from "./requests/StoreIdentity.ts"
export { txnCommand } from "./requests/TxnChecks.ts"
export { warnSparingly } from "./requests/Warnings.ts"
export { checkSetMany } from "./requests/WriteChecks.ts"
export { SettlingScheduler } from "./SettlingScheduler.ts"
export { Spans, writeTraceparent } from "./Spans.ts"
export { TimeSkips } from "./TimeSkips.ts"
export { type Attempt, awaitRemedy } from "./transactions/Attempt.ts"
export { AttemptCollection } from "./transactions/AttemptCollection.ts"
export { runWithSlipChecks } from "./transactions/Slips.ts"
export { Transaction, type TransactionRunner } from "./transactions/Transaction.ts"
export type {
  TransactionCollection,
  TransactionError,
  TransactionListOptions,
  TransactionSetOptions
} from "./transactions/TransactionCalls.ts"
export type { Encoded } from "./transactions/Write.ts"
export { Guard, type Guards, type IncrementOp, Op, type Ops, type SetOp, type Txn, type TxnResult } from "./Txn.ts"
export { refuseUnknownOptions } from "./UnknownOptions.ts"
