/** The public interface, and the only module that other packages import. */
export { clusterStatus } from "./ClusterStatus.ts"
export {
  type DirectCalls,
  directCalls,
  type Done,
  type NodeSummary,
  type ServedWatch,
  type WatchFeed
} from "./DirectCalls.ts"
export * from "./DistKv.ts"
export * from "./DistKvConfig.ts"
export * from "./DistKvError.ts"
export * from "./DistKvLayer.ts"
export * from "./DistKvSettings.ts"
export {
  Command,
  commandKind,
  type CommandOf,
  KeyRange,
  maxDeleteRange,
  maxTxnOperations,
  Outcome,
  SessionOwner
} from "./domain/Command.ts"
export * from "./domain/Entry.ts"
export { ownFeatures } from "./domain/Features.ts"
export { linkReach, placeAfter } from "./domain/HistoryEvent.ts"
export {
  formatHostPort,
  type HostPort,
  isLoopback,
  parseEndpoint,
  parseHostPort,
  parseReachable,
  splitHostPort
} from "./domain/HostPort.ts"
export { httpStatusOf } from "./domain/HttpStatus.ts"
export * from "./domain/Identity.ts"
export * from "./domain/Lease.ts"
export * from "./domain/LogEntry.ts"
export { SnapshotProgress, snapshotText } from "./domain/MemberReport.ts"
export * from "./domain/Membership.ts"
export { maxTimerMs, millisOf } from "./domain/Milliseconds.ts"
export * from "./domain/PeerDirectory.ts"
export * from "./domain/PeerMessage.ts"
export * from "./domain/Position.ts"
export * from "./domain/Rights.ts"
export * from "./domain/Role.ts"
export * from "./domain/SessionRow.ts"
export * as SettingText from "./domain/SettingText.ts"
export * from "./domain/Snapshot.ts"
export { isTokenName, type Token, TokenName, tokenNameRule } from "./domain/Token.ts"
export { getEnd, hasEnd, noEnd, putEnd } from "./formats/EntryEnd.ts"
export * from "./formats/PeerCodec.ts"
export * from "./formats/RecordCodec.ts"
export * from "./formats/SnapshotReader.ts"
export * from "./formats/SnapshotWriter.ts"
export { defaultDataDir, environmentName, readSettings } from "./NamedSettings.ts"
export * as Offline from "./node/Offline.ts"
export { version } from "./node/RaftNode.ts"
export * from "./ports/LogStore.ts"
export * as MemoryLogStore from "./ports/MemoryLogStore.ts"
export * as MemoryStateStore from "./ports/MemoryStateStore.ts"
export * as MemoryTransport from "./ports/MemoryTransport.ts"
export * from "./ports/StateStore.ts"
export * from "./ports/Transport.ts"
export * from "./raft/roles/Observer.ts"
export { copyRange, type RangeCopy } from "./RangeCopy.ts"
export { leaseOver } from "./recipes/HeldLease.ts"
export { joinOneOf } from "./recipes/Joining.ts"
export { LeaseQuestions } from "./recipes/KeepAliveBatch.ts"
export { type LeasedQueues, leasedQueues } from "./recipes/LeasedQueues.ts"
export { modifyOver } from "./recipes/Modify.ts"
export { withRecipes } from "./recipes/Recipes.ts"
export { pauseAfter } from "./recipes/Store.ts"
export * as Requests from "./requests/Requests.ts"
export { txnCommand } from "./requests/TxnChecks.ts"
export { type Access, accessOf } from "./service/access/Access.ts"
export type { Need } from "./service/access/KnownTokens.ts"
export { denyRange, denyRole } from "./service/access/Reach.ts"
export { restrict } from "./service/access/Restricted.ts"
export * as Setting from "./Setting.ts"
export { Spans } from "./Spans.ts"
export { entryOf, fieldsOf } from "./store/Commands.ts"
export * from "./Txn.ts"
