/** The types of the second release. If one is missing, or needs other arguments, this file does not compile. */
import type * as Client from "@distkv/client"
import type * as Connections from "@distkv/client/connections"
import type * as Contract from "@distkv/client/contract"
import type * as StoreCopy from "@distkv/client/store-copy"
import type * as Core from "@distkv/core"
import type * as Testing from "@distkv/core/testing"
import type * as Files from "@distkv/files"
import type * as Server from "@distkv/server"
import type * as ServerClient from "@distkv/server/client"
import type * as Storage from "@distkv/storage-lmdb"
import type * as Transport from "@distkv/transport-ssh"

type Table = typeof Core.limitSettings

export type ClientTypes = [
  [Client.ClientError, Client.ClientOptions, Client.ClusterJson, Client.CreatedToken, Client.CurrentJson],
  [Client.DistKvClient, Client.EncryptionJson, Client.EntryJson, Client.LeaseClient, Client.MemberChangedJson],
  [Client.MemberJson, Client.NewToken, Client.OutcomeJson, Client.TokenClient, Client.Tunnels],
  [Client.Unreachable]
]

export type ConnectionsTypes = [Connections.Endpoint]

export type ContractTypes = [
  [Contract.ClusterJson, Contract.CurrentJson, Contract.EncryptionJson, Contract.EntryJson],
  [Contract.MemberChangedJson, Contract.MemberJson, Contract.OutcomeJson, Contract.Problem, Contract.TokenJson],
  [Contract.Via, Contract.WatchMessageJson]
]

export type StoreCopyTypes = [StoreCopy.Probing, StoreCopy.StoreCopy]

export type CoreTypes = [
  [Core.Access, Core.AccessRole, Core.AddMember, Core.Address, Core.AdminCommand, Core.AdminResult],
  [Core.AlreadyOpened, Core.AppendRequest, Core.Applied, Core.AtRevision, Core.AttachOptions, Core.CallOptions],
  [Core.ChangeOptions, Core.Changes, Core.Checkpoint, Core.ClusterError, Core.ClusterId, Core.Command],
  [Core.CommandOf<"Put">, Core.Compacted, Core.CompareFailed, Core.Comparison, Core.Consistency],
  [Core.Contender, Core.DeadlineExceeded, Core.DeleteOp, Core.DeleteOptions, Core.DeleteRangeOp],
  [Core.DeleteRangeOptions, Core.DeleteRangeResult, Core.DeleteResult, Core.DeletedKey, Core.DirectCalls],
  [Core.DistKv, Core.DistKvError, Core.Done<0, 0>, Core.DurableClaim, Core.ElectedLeader, Core.Election],
  [Core.EntriesOptions, Core.Entry, Core.EntryChange, Core.EntryCopy, Core.EntryMetadata, Core.Envelope],
  [Core.EventPage, Core.FollowerView, Core.Forbidden, Core.ForwardResult, Core.GetOp, Core.GrantOptions],
  [Core.Guard, Core.Guarded<0, 0, 0, 0>, Core.Guards, Core.HardState, Core.HeldLease, Core.HistoryEvent],
  [Core.HistoryEvents, Core.HistoryPlace, Core.HoldLease, Core.HoldOptions, Core.HostPort, Core.IdempotencyKey],
  [Core.Identity, Core.IfLeased<7>, Core.IfPast<7>, Core.Incarnation, Core.IncomingSnapshot, Core.Introduction],
  [Core.InvalidRequest, Core.InvalidValue, Core.JoinOptions, Core.Key, Core.KeyNotFound, Core.KeyRange],
  [Core.Leadership, Core.Lease, Core.LeaseExists, Core.LeaseId, Core.LeaseNotFound, Core.LeaseOption],
  [Core.LeaseQuestions, Core.LeaseState, Core.LeasedQueues, Core.Leases, Core.Limits, Core.Link, Core.ListOp],
  [Core.ListOptions, Core.ListResult, Core.Live<0>, Core.LiveMap<0>, Core.LiveMapState<0>, Core.LiveOptions],
  [Core.LiveStatus, Core.LiveValue<0>, Core.LiveValueState<0>, Core.Lock, Core.LockError, Core.LockLost],
  [Core.LockOptions, Core.LockTimeout, Core.LogEntry, Core.LogEntryFields, Core.LogId, Core.LogIndex],
  [Core.LogSize, Core.LogStore, Core.LogWrite, Core.MalformedMessage, Core.MalformedSnapshot, Core.ManyResult],
  [Core.Member, Core.MemberStatus, Core.Membership, Core.MembershipRejected, Core.MemoryLogStore.MemoryLog],
  [Core.MemoryStateStore.MemoryState, Core.MemoryTransport.MemoryNetwork],
  [Core.MemoryTransport.MemoryTransportOptions, Core.ModifyResult<0>, Core.Need, Core.NoLeader, Core.NodeId],
  [Core.NodeMetrics, Core.NodeObserver, Core.NodeSummary, Core.NodeView, Core.NotFound],
  [Core.Offline.LogFindings, Core.Offline.Remains, Core.Offline.StateFindings, Core.Op, Core.OpenTransport],
  [Core.Ops, Core.Outcome, Core.OutcomeUnknown, Core.Overloaded, Core.PastEvent, Core.PastStore],
  [Core.PeerIdentity, Core.PeerMessage, Core.PeerMessageFields, Core.PeerMessageOf<"VoteReply">],
  [Core.PeerStanding, Core.PeerTraffic, Core.PreviousEntry, Core.PublicKey, Core.RangeCopy, Core.RangeOptions],
  [Core.ReadEntry, Core.ReadError, Core.ReadInfo, Core.ReadOptions, Core.Readiness, Core.Recipes],
  [Core.RecoveredLog, Core.Refusal, Core.ReplacedEntry, Core.Requests.CheckedWatch, Core.Requests.ReadDemand],
  [Core.ResponseOf<Core.GetOp>, Core.Responses<[]>, Core.Revision, Core.Rights, Core.Role, Core.RoleName],
  [Core.Scan, Core.ServedWatch, Core.ServiceError, Core.SessionExpired, Core.SessionId, Core.SessionOwner],
  [Core.SessionRow, Core.SessionRowMap, Core.SetOp, Core.SetOptions, Core.SetResult, Core.Setting.Fields<Table>],
  [Core.Setting.InMilliseconds<Table>, Core.Setting.Inputs<Table>, Core.Setting.Setting<0>, Core.Setting.Table],
  [Core.Setting.Values<Table>, Core.SettingText.Choice<"a">, Core.SettingText.Notation<0>, Core.Settings],
  [Core.SettingsInput, Core.SharedEncoding, Core.Shutdown, Core.SnapshotContent, Core.SnapshotHandler],
  [Core.SnapshotHeader, Core.SnapshotId, Core.SnapshotProgress, Core.SnapshotReader, Core.SnapshotRow],
  [Core.SnapshotUnwritten, Core.SnapshotWriter, Core.Spans, Core.Standing, Core.Start, Core.StartError],
  [Core.StateMeta, Core.StateStore, Core.Status, Core.StorageFailed, Core.StorageFull, Core.StoreMetrics],
  [Core.StoredMetadata, Core.StoredSnapshot, Core.Term, Core.TermRun, Core.Timing, Core.Token, Core.Tombstone],
  [Core.Transport, Core.TryLockOptions, Core.Txn, Core.TxnDeleteOptions, Core.TxnDeleteRangeOptions],
  [Core.TxnDeleteRangeResponse, Core.TxnDeleteResponse, Core.TxnGetOptions, Core.TxnListOptions],
  [Core.TxnListResponse, Core.TxnRange, Core.TxnResponse, Core.TxnResult, Core.TxnSetOptions],
  [Core.TxnSetResponse, Core.Unauthorized, Core.WaitOptions, Core.WatchEvent, Core.WatchFeed],
  [Core.WatchMessage, Core.WatchOptions, Core.WatchRange, Core.WhileLeaderOptions, Core.WriteError],
  [Core.WriteOptions, Core.WriteOutcome]
]

export type TestingTypes = [
  [Testing.AppendInput, Testing.AppendOutput, Testing.CheckOptions, Testing.Coverage, Testing.CoverageTotals],
  [Testing.EntryInput, Testing.EntryOutput, Testing.EntryState, Testing.FaultClass, Testing.LogStoreHarness],
  [Testing.LogStoreLaw, Testing.Model<0, 0, 0>, Testing.NetworkCounts, Testing.NetworkFaults],
  [Testing.Operation<0, 0>, Testing.Pace, Testing.Packet, Testing.PacketFate, Testing.PastScript],
  [Testing.PlanOverrides, Testing.Prng, Testing.Property<never>, Testing.ShownEntry, Testing.SimCluster],
  [Testing.SimClusterOptions, Testing.SimPlan, Testing.SimReport, Testing.SimulateOptions<never, never>],
  [Testing.SimulationFailed, Testing.StateMachine, Testing.StateStoreHarness, Testing.StateStoreLaw],
  [Testing.TransportHarness, Testing.TransportLaw, Testing.TransportStation.Station],
  [Testing.TransportStation.TransportHarness, Testing.Verdict<0, 0>]
]

export type FilesTypes = [Files.FileLock, Files.PendingFile, Files.ReplaceOptions]

export type ServerTypes = [
  [Server.HttpLimits, Server.HttpServer, Server.Listen, Server.ServerConfig, Server.ServerOptions],
  [Server.TlsFiles]
]

export type ServerClientTypes = [
  [ServerClient.ClientError, ServerClient.ClientOptions, ServerClient.ClusterJson, ServerClient.CreatedToken],
  [ServerClient.CurrentJson, ServerClient.DistKvClient, ServerClient.EncryptionJson, ServerClient.EntryJson],
  [ServerClient.LeaseClient, ServerClient.MemberChangedJson, ServerClient.MemberJson, ServerClient.NewToken],
  [ServerClient.OutcomeJson, ServerClient.TokenClient, ServerClient.Tunnels, ServerClient.Unreachable]
]

export type StorageTypes = [Storage.LmdbStorage.LmdbSettings]

export type TransportTypes = [
  [Transport.Keys.InitOptions, Transport.Keys.NodeKey, Transport.Keys.RefusedLine, Transport.Keys.TrustedKey],
  [Transport.SshStats, Transport.SshTransport, Transport.SshTransportOptions, Transport.SshTunnels.Options],
  [Transport.SshTunnels.SshTunnels, Transport.Trust]
]
