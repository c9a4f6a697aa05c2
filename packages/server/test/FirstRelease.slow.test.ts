/**
 * Lists the exports of the first release. Programs import them, so none may be removed: if a type is missing, this file
 * does not compile; if a value is missing, its test fails.
 */
import * as Core from "@distkv/core"
import * as Testing from "@distkv/core/testing"
import * as Server from "@distkv/server"
import * as Client from "@distkv/server/client"
import * as Storage from "@distkv/storage-lmdb"
import * as Transport from "@distkv/transport-ssh"
import { assert, it } from "@effect/vitest"

/** The exported types. */
export type Types = [
  Core.AddMember,
  Core.AppendRequest,
  Core.Applied,
  Core.CallOptions,
  Core.ChangeOptions,
  Core.Checkpoint,
  Core.ClusterError,
  Core.CommandOf<"Put">,
  Core.Consistency,
  Core.DeleteOptions,
  Core.DeleteRangeOptions,
  Core.DeleteRangeResult,
  Core.DeleteResult,
  Core.DirectCalls,
  Core.Done<never, never>,
  Core.DurableClaim,
  Core.EntryMetadata,
  Core.Envelope,
  Core.FollowerView,
  Core.HardState,
  Core.HistoryEvent,
  Core.HistoryEvents,
  Core.IdempotencyKey,
  Core.IncomingSnapshot,
  Core.Introduction,
  Core.JoinOptions,
  Core.ListOptions,
  Core.ListResult,
  Core.LogEntry,
  Core.LogSize,
  Core.LogWrite,
  Core.MemberStatus,
  Core.NodeMetrics,
  Core.NodeObserver,
  Core.NodeSummary,
  Core.NodeView,
  Core.OpenTransport,
  Core.PeerIdentity,
  Core.PeerMessage,
  Core.PeerMessageOf<"VoteReply">,
  Core.PeerStanding,
  Core.PeerTraffic,
  Core.PreviousEntry,
  Core.ReadEntry,
  Core.ReadError,
  Core.ReadInfo,
  Core.ReadOptions,
  Core.Readiness,
  Core.RecoveredLog,
  Core.Role,
  Core.RoleName,
  Core.Scan,
  Core.SessionRow,
  Core.SetOptions,
  Core.SetResult,
  Core.SettingsInput,
  Core.SnapshotHandler,
  Core.SnapshotRow,
  Core.StartError,
  Core.StateMeta,
  Core.Status,
  Core.StoredSnapshot,
  Core.TermRun,
  Core.WriteError,
  Core.WriteOptions,
  Core.WriteOutcome,
  Testing.AppendInput,
  Testing.AppendOutput,
  Testing.CheckOptions,
  Testing.CoverageTotals,
  Testing.EntryInput,
  Testing.EntryOutput,
  Testing.EntryState,
  Testing.FaultClass,
  Testing.LogStoreHarness,
  Testing.LogStoreLaw,
  Testing.Model<0, 0, 0>,
  Testing.NetworkCounts,
  Testing.NetworkFaults,
  Testing.Operation<0, 0>,
  Testing.Pace,
  Testing.Packet,
  Testing.PacketFate,
  Testing.PlanOverrides,
  Testing.Prng,
  Testing.Property<never>,
  Testing.ShownEntry,
  Testing.SimClusterOptions,
  Testing.SimPlan,
  Testing.SimReport,
  Testing.SimulateOptions<never, never>,
  Testing.StateStoreHarness,
  Testing.StateStoreLaw,
  Testing.TransportHarness,
  Testing.TransportLaw,
  Testing.Verdict<0, 0>,
  Server.Listen,
  Server.ServerConfig,
  Client.ClientError,
  Client.ClientOptions,
  Transport.SshStats,
  Transport.SshTransportOptions,
  Transport.Trust
]

const values: ReadonlyArray<readonly [module: string, exports: object, names: string]> = [
  [
    "@distkv/core",
    Core,
    "Address AdminCommand AdminResult AlreadyOpened ClusterId Command CompareFailed DeadlineExceeded DistKv DistKvError DistKvLayer Entry Forbidden ForwardResult HttpAddress Identity Incarnation InvalidRequest Key KeyNotFound KeyRange Limits Link LogEntryFields LogId LogIndex LogStore MalformedMessage MalformedSnapshot Member Membership MembershipRejected MemoryLogStore MemoryStateStore MemoryTransport NoLeader NodeId NotFound Observer Offline Outcome OutcomeUnknown Overloaded PeerMessageFields PublicKey Refusal Revision SessionExpired SessionId SessionOwner SessionRowMap Settings SharedEncoding Shutdown SnapshotHeader SnapshotId SnapshotReader SnapshotUnwritten SnapshotWriter Standing Start StateStore StorageFailed StorageFull Term Tombstone Transport after appendEntryOverheadBytes appendOverheadBytes before checkSettings checksumOf chunkHeaderBytes chunkKind commandKind compareKeys decodeMessage defaultLimits defaultSettings digestOf directCalls directoryOf emptyMembership encodeMessage encodedSize entryAt entryOf envelopeOf eventEntryLeased eventHasEntry eventHasPrevious eventPreviousLeased fieldsOf findMember firstCallId flawOfRecord flawOfWrite hasFeature headerOfState headerText howToReplace initialHardState isBound isKey isMemberSession isSameSnapshot isToBeReplaced joinOneOf judgePeer laneOf logStart maxBoundBytes maxCallMs maxChunkBytes maxCommandBytes maxDeleteRange maxKeyBytes maxMessageBytes maxRowBytes maxTxnOperations maySay metaOfSnapshot ownFeatures putSessionKey readRecord recordHeaderBytes recordVersion refusalText removedNotice rowLeased sequenceAt sequenceOf sessionAt sessionKey sessionKeyBytes sessionOf settingsConfig snapshotVersion stamp swapped trailerBytes unacknowledgedAt unacknowledgedOf unstamped version voterIds withOwnValue withoutValue"
  ],
  [
    "@distkv/core/testing",
    Testing,
    "Coverage SimCluster SimulationFailed StateMachine TransportStation addCounts addressOf appendModel calmNetwork checkLinearizable clockRates commonFaults defaultSimSettings drawPlan entryModel faultClasses isQuiet logStoreLaws makePrng missingFrom noCounts planOf replayCommand simulate simulatePlan stateStoreLaws tokenOf transportLaws wholeRunClasses"
  ],
  ["@distkv/server", Server, "HttpServer ServerLayer"],
  [
    "@distkv/server/client",
    Client,
    "AddMemberJson AddressJson ClusterJson CurrentJson DeleteJson DeleteRangeJson DistKvApi DistKvClient EncryptionJson EntryJson ListJson LogIndexText MemberChangedJson MemberJson OutcomeJson RemovedJson RevisionText RoleJson SessionJson SetJson TermText TransferJson TransferredJson Unreachable entryText maxCurrentValueBytes outcomeText toEntry toOutcome"
  ],
  ["@distkv/storage-lmdb", Storage, "LmdbStorage"],
  ["@distkv/transport-ssh", Transport, "Keys SshTransport encryption"]
]

for (const [module, exports, names] of values) {
  it(`${module} exports what the first release did`, () => {
    assert.deepStrictEqual(names.split(" ").filter((name) => !(name in exports)), [])
  })
}
