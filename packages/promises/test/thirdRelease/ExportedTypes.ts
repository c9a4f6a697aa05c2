/** The types that the third release added. If one is missing, or needs other arguments, this file does not compile. */
import type * as Api from "@distkv/promises"

export type ApiTypes = [
  [Api.Abortable, Api.AddMember, Api.Applied, Api.AttachOptions, Api.CallOptions, Api.ChangeOptions],
  [Api.CloseOptions, Api.Collection<0>, Api.CollectionEntriesOptions, Api.CollectionEntry<0>, Api.CollectionEvent<0>],
  [Api.CollectionListOptions, Api.CollectionMessage<0>, Api.CollectionOptions, Api.CollectionPage<0>],
  [Api.CollectionWatchOptions, Api.Comparison, Api.ConnectOptions, Api.Consistency, Api.Contender, Api.Content],
  [Api.DecodeFailed, Api.DeleteOp, Api.DeleteOptions, Api.DeleteRangeOp, Api.DeleteRangeOptions],
  [Api.DeleteRangeResult, Api.DeleteResult, Api.DistKv, Api.DistKvError, Api.Duration, Api.ElectedLeader],
  [Api.Election, Api.EntriesOptions, Api.Entry, Api.EntryChange, Api.EntryInfo, Api.ErrorFields],
  [Api.Executed<true, []>, Api.GetOp, Api.GrantOptions, Api.Guard, Api.Guards, Api.Held, Api.HeldLease],
  [Api.HoldOptions, Api.HttpOptions, Api.IdempotencyKey, Api.InvalidValue, Api.JoinOptions, Api.KeyBounds],
  [Api.KeyRange, Api.LeaderContext, Api.Leadership, Api.Lease, Api.LeaseListOptions, Api.LeaseState, Api.Leases],
  [Api.ListOp, Api.ListOptions, Api.ListResult, Api.Listen, Api.Live<0>, Api.LiveMap<0>, Api.LiveMapState<0>],
  [Api.LiveOptions, Api.LiveStatus, Api.LiveValue<0>, Api.LiveValueState<0>, Api.Lock, Api.LockContext],
  [Api.LockOptions, Api.LogEntry, Api.LogLevel, Api.ManyResult, Api.Member, Api.MemberStatus, Api.Members],
  [Api.MemoryOptions, Api.ModifyResult<0>, Api.NodeMetrics, Api.NodeOptions, Api.NodeSettings, Api.Op],
  [Api.OpOptions<Api.SetOptions>, Api.OpResponse<0>, Api.OpenOptions, Api.Ops, Api.Page, Api.ReadEntry, Api.ReadInfo],
  [Api.ReadOptions, Api.ReadyOptions, Api.ReplacedEntry, Api.ReplicaStatus, Api.SetOp, Api.SetOptions, Api.SetResult],
  [Api.SnapshotProgress, Api.SshOptions, Api.StandardSchema, Api.StartOptions, Api.Status, Api.TryLockOptions],
  [Api.Tuning<"a", "b">, Api.Txn, Api.TxnResult, Api.UpdateOptions<0>, Api.Validation<0>, Api.Value, Api.WaitOptions],
  [Api.WatchEvent, Api.WatchMessage, Api.WatchOptions, Api.WatchRange, Api.WhileLeaderOptions, Api.WriteOptions],
  [Api.WriteOutcome]
]
