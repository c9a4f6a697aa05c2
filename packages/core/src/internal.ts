/** `@distkv/core/internal`: for distkv's own packages, and closed to users. */
export { writeJson } from "./collections/Json.ts"
export { type DirectCalls, type Done, type NodeSummary, type ServedWatch, type WatchFeed } from "./DirectCalls.ts"
export { howToReplace, isToBeReplaced, untrustedData } from "./DistKvError.ts"
export { resolveNodeSettings } from "./DistKvLayer.ts"
export {
  backupSettings,
  clockSettings,
  flawOfTiming,
  labelSetting,
  limitSettings,
  nodeSettings,
  platformSettings,
  replicaSettings,
  startSettings
} from "./DistKvSettings.ts"
export type { RedisCounters, RedisFinding, RedisStatus } from "./DistKvStatus.ts"
export { putText, utf8Length } from "./domain/Bytes.ts"
export { capture, wasHidden } from "./domain/calls/Capture.ts"
export { findUnknownName } from "./domain/calls/Capture.ts"
export { combineOutcomes } from "./domain/calls/CommitOutcomes.ts"
export { sideAfter, trunk } from "./domain/calls/NestedTxn.ts"
export { trackHandle } from "./domain/calls/OpenHandles.ts"
export { describeThrown, isByteArray, isError } from "./domain/calls/Realms.ts"
export { Command, commandKind, type CommandOf, KeyRange } from "./domain/Command.ts"
export { isBound, keyRule, maxBoundBytes } from "./domain/Entry.ts"
export { ownLevel, releaseOfLevel, toLevelField } from "./domain/Features.ts"
export { linkReach, placeAfter } from "./domain/HistoryEvent.ts"
export {
  formatHostPort,
  type HostPort,
  isLoopback,
  isWildcard,
  parseEndpoint,
  parseHostPort,
  parseReachable,
  splitHostPort
} from "./domain/HostPort.ts"
export { httpStatusOf } from "./domain/HttpStatus.ts"
export { refusalText } from "./domain/Identity.ts"
export { describeIndex } from "./domain/indexes/Definition.ts"
export { indexRoot, toEntryBase } from "./domain/indexes/Layout.ts"
export { intersect, isWithin, type KeyInterval } from "./domain/KeyInterval.ts"
export { LeaseOwner, maxLeasesAtOnce, Ttl, withTtl } from "./domain/Lease.ts"
export {
  LogEntryFields,
  maxCommandBytes,
  recordHeaderBytes,
  recordVersion,
  sequenceAt,
  sessionAt,
  unacknowledgedAt
} from "./domain/LogEntry.ts"
export { keepsPast } from "./domain/LogRules.ts"
export { snapshotText } from "./domain/MemberReport.ts"
export { findMember, hasFeature, voterIds } from "./domain/Membership.ts"
export { needsLink } from "./domain/Membership.ts"
export { defaultTimeoutMs, maxTimerMs, millisOf, monotonicMs } from "./domain/Milliseconds.ts"
export { maxFirstRevision } from "./domain/order/FirstRevision.ts"
export { Heap } from "./domain/order/Heap.ts"
export { maxCallMs, PeerMessageFields } from "./domain/PeerMessage.ts"
export { flawOfRights, hasRole } from "./domain/Rights.ts"
export type { Role } from "./domain/Role.ts"
export { putSessionKey, sessionKey, sessionKeyBytes, swapped } from "./domain/SessionRow.ts"
export * as SettingText from "./domain/SettingText.ts"
export {
  beginsAsSnapshot,
  carriesReplaced,
  chunkHeaderBytes,
  chunkKind,
  deletionBefore,
  eventEntryLeased,
  eventExpired,
  eventHasBefore,
  eventHasEntry,
  eventHasPrevious,
  eventHasReplaced,
  eventPreviousLeased,
  headerText,
  maxChunkBytes,
  maxRowBytes,
  pastOf,
  pastSnapshotVersion,
  rowLeased,
  snapshotVersion,
  trailerBytes
} from "./domain/Snapshot.ts"
export { isTokenName, type Token, TokenName, tokenNameRule } from "./domain/Token.ts"
export { maxTxnEntries } from "./domain/Txn.ts"
export { addExpectClose } from "./ExpectClose.ts"
export { withCacheMark } from "./formats/CacheMark.ts"
export { getEnd, hasEnd, noEnd, putEnd } from "./formats/EntryEnd.ts"
export { splitReadyKey } from "./formats/JobKeys.ts"
export { idIn, makeQueueKeys, sortable, textOf } from "./formats/JobRecord.ts"
export { appendEntryOverheadBytes, appendOverheadBytes } from "./formats/MessageLayout.ts"
export {
  checksumOf,
  digestOf,
  isOfLaterRelease,
  sequenceOf,
  sessionOf,
  stamp,
  unacknowledgedOf,
  unstamped
} from "./formats/RecordCodec.ts"
export { defaultDataDir, environmentName, readSettings } from "./NamedSettings.ts"
export { MakeBackup, type NoteFile } from "./node/BackupHook.ts"
export * as Offline from "./node/Offline.ts"
export { isOutdated } from "./node/OutdatedData.ts"
export { AnnounceClose, StorageOptions, TransportOptions } from "./node/PortOptions.ts"
export { findTickDelay, sleepUntilTick } from "./node/Ticks.ts"
export type { ExpiringKey, ExpiryIndex, ExpiryPlace } from "./ports/ExpiryIndex.ts"
export { type LaneReceiver, MemberLanes, type TakeLane } from "./ports/MemberLanes.ts"
export { type Bucket, BucketFailed, type KeyPage, ObjectStore } from "./ports/ObjectStore.ts"
export { answerProofs, isAnswerRight, type Mac, offerProofs } from "./ports/SecretProofs.ts"
export { type FollowerView, type NodeObserver, type NodeView, Observer } from "./raft/roles/Observer.ts"
export { type RangeCopy } from "./RangeCopy.ts"
export { joinOneOf } from "./recipes/Joining.ts"
export { type LeasedQueues, leasedQueues } from "./recipes/LeasedQueues.ts"
export { leaseOver } from "./recipes/leases/HeldLease.ts"
export { LeaseQuestions } from "./recipes/leases/KeepAliveBatch.ts"
export { listProcessLeases, makeProcessLease, type ProcessLease } from "./recipes/leases/ProcessLease.ts"
export { keepRenewing, renewalTimings } from "./recipes/leases/Renewal.ts"
export { revokeEventually } from "./recipes/leases/Revocation.ts"
export { type DescribedContender, findLocks, type ListedLock, locksPrefix } from "./recipes/LockList.ts"
export { modifyOver } from "./recipes/Modify.ts"
export { keepWatching, untilAvailable } from "./recipes/Outages.ts"
export { withRecipes } from "./recipes/Recipes.ts"
export { isTransient } from "./recipes/Retry.ts"
export { withSeveralCommits } from "./recipes/SeveralCommits.ts"
export { retryStep, type StepRetry, withStepRetries } from "./recipes/Steps.ts"
export { keepFollowing, now as monotonicNow, pauseAfter } from "./recipes/Store.ts"
export { SetsAside } from "./replicas/Outdated.ts"
export { OwnDisk } from "./replicas/OwnDisk.ts"
export { KeepsVotes, resolveReplica } from "./replicas/ReplicaSettings.ts"
export { describeChange, describeOtherCluster } from "./replicas/Report.ts"
export { unreadyHint } from "./replicas/Survey.ts"
export { readMillis } from "./requests/Checks.ts"
export { explainOlderNode } from "./requests/IndexChecks.ts"
export { defaultLeasePage } from "./requests/LeaseListChecks.ts"
export { escapeLogText } from "./requests/LogText.ts"
export type { ForkGuard, NestedTxn } from "./requests/NestedChecks.ts"
export * as Requests from "./requests/Requests.ts"
export { txnCommand } from "./requests/TxnChecks.ts"
export { warnSparingly } from "./requests/Warnings.ts"
export { warnOfUnknownOptions } from "./requests/Warnings.ts"
export { type Access, accessOf } from "./service/access/Access.ts"
export type { Need } from "./service/access/KnownTokens.ts"
export type { Owner } from "./service/access/Ownership.ts"
export { denyKey, denyRange, denyRole } from "./service/access/Reach.ts"
export { restrict } from "./service/access/Restricted.ts"
export { addRunningNode, type RunningNode, RunningNodes } from "./service/access/RunningNodes.ts"
export { type Backend, backendFor } from "./service/backend/Backend.ts"
export { followCalls, followUnshed } from "./service/backend/Backend.ts"
export { type Cancel, inFiber, type Run } from "./service/backend/Callbacks.ts"
export { follow } from "./service/backend/Following.ts"
export type { HistorySpace } from "./service/backend/HistorySpace.ts"
export type { InstantReads } from "./service/backend/InstantReads.ts"
export { findCurrent, findNodeCalls } from "./service/backend/NodeCalls.ts"
export { clusterStatus, copyRange, directCalls } from "./service/backend/PublicParts.ts"
export { ReadRedisStatus } from "./service/backend/ReadRedisStatus.ts"
export { Replacement } from "./service/backend/Replacement.ts"
export { bucketBounds, type CallDurations, Durations } from "./service/Durations.ts"
export { findReached, type ProgressMember, StreamProgress } from "./service/StreamProgress.ts"
export * as Setting from "./Setting.ts"
export { Spans } from "./Spans.ts"
export { encodeCommand, entryOf, fieldsOf } from "./store/Commands.ts"
export { decodeExpiryRow, firstExpiryBlock, isExpiryBlock } from "./store/expiry/ExpiryRows.ts"
export { readStoredRange, type TakeEntries } from "./store/keys/StoredRange.ts"
