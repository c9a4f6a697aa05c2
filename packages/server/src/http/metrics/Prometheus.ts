/** `/metrics` in the Prometheus text format 0.0.4. Labels never contain keys, so their number is bounded. */
import { type NodeMetrics, type Status, version } from "@distkv/core"
import { bucketBounds, type CallDurations, type Durations } from "@distkv/core/internal"
import type { ExpiringToken } from "../../access/Expiry.ts"
import type { HttpListener } from "../listener/HttpListener.ts"
import { writeBackupMetrics } from "./BackupMetrics.ts"
import { Exposition, type Labels } from "./Exposition.ts"
import { writeRedisMetrics } from "./RedisMetrics.ts"
import { writeReplicaMetrics } from "./ReplicaMetrics.ts"
import type { RequestMetrics } from "./RequestMetrics.ts"

/** The media type of the format. */
export const prometheusType = "text/plain; version=0.0.4; charset=utf-8"

/** Measurements of the process. */
export interface ProcessSample {
  /** The event loop's delay since the last scrape, in seconds, by quantile. */
  readonly loopDelaySeconds: ReadonlyArray<readonly [quantile: string, seconds: number]>
  /** Null without TLS. */
  readonly tls: HttpListener["Service"]["tls"]
  /** The earliest first. */
  readonly tokens: ReadonlyArray<ExpiringToken>
  readonly cpuSeconds: number
  /** When the process started, in seconds since 1970. */
  readonly startSeconds: number
  readonly residentBytes: number
  readonly heapUsedBytes: number
  readonly connections: number
  readonly bodyBytes: number
  readonly replyBytes: number
}

/** Renders the page. */
export const render = (
  status: Status,
  node: NodeMetrics,
  requests: RequestMetrics,
  sample: ProcessSample,
  calls?: CallDurations
): string => {
  const out = new Exposition("distkv_")
  writeNodeMetrics(out, status, node, calls)
  keyValue(out, requests)
  runtime(out, requests, sample)
  certificate(out, sample)
  tokenExpiry(out, sample)
  return out.text + standard(sample)
}

/** The metrics that need no HTTP server. */
export const writeNodeMetrics = (out: Exposition, status: Status, node: NodeMetrics, calls?: CallDurations): void => {
  cluster(out, status)
  writeReplicaMetrics(out, status)
  writeBackupMetrics(out, status)
  writeRedisMetrics(out, status)
  raft(out, status, node)
  peers(out, status, node)
  storage(out, node)
  snapshots(out, node)
  out.gauge("kv_keys", "Keys in the store.", node.keys)
  if (calls !== undefined) callDurations(out, calls)
  store(out, status, node)
  admission(out, node)
}

const flag = (value: boolean): number => (value ? 1 : 0)

/** The metrics that all Prometheus clients have, under their usual names. */
const standard = (sample: ProcessSample): string => {
  const out = new Exposition("process_")
  out.counter("cpu_seconds_total", "Processor time used, in user and system mode.", sample.cpuSeconds)
  out.gauge("resident_memory_bytes", "Resident memory.", sample.residentBytes)
  out.gauge("start_time_seconds", "When the process started, as Unix time.", sample.startSeconds)
  return out.text
}

const cluster = (out: Exposition, status: Status): void => {
  const { clusterId, failureTolerance, members, nodeId, ready } = status
  const labels = { node_id: nodeId, cluster_id: clusterId ?? "", version }
  out.family("node_info", "gauge", "Always 1. The labels identify the node and its program.", [["", labels, 1]])
  const checks = Object.entries(ready).map(([check, passes]) => [check, flag(passes === true)] as const)
  out.labelled("ready_check", "gauge", "1 when this check of /readyz passes.", "check", checks)
  out.gauge("cluster_members", "Members, including learners.", members.length)
  const voters = members.filter(({ standing }) => standing === "voter")
  out.gauge("cluster_voters", "Members that vote.", voters.length)
  out.gauge(
    "cluster_healthy_voters",
    "Voters that are in contact and keep up, as known to the leader.",
    failureTolerance === null ? null : voters.filter(({ healthy }) => healthy === true).length
  )
  out.gauge("cluster_failure_tolerance", "How many more voters may fail, as known to the leader.", failureTolerance)
}

const store = (out: Exposition, { revision }: Status, { store }: NodeMetrics): void => {
  out.gauge("kv_revision", "The revision of this node's state.", revision)
  if (store === undefined) return
  out.gauge("watches", "Open watches on this node.", store.watches)
  out.gauge("leases", "Leases in the store.", store.leases)
  out.counter("leases_expired_total", "Leases that ended because they were not kept alive.", store.leasesExpired)
  out.gauge("ttl_keys", "Keys with a time to live.", store.ttlKeys)
  out.counter("ttl_keys_expired_total", "Keys deleted at the end of their time to live.", store.ttlKeysExpired)
  const branches = Object.entries({ succeeded: store.txnsSucceeded, failed: store.txnsFailed })
  out.labelled("txns_total", "counter", "Transactions applied, by whether their guards held.", "result", branches)
  out.gauge("history_compact_revision", "The oldest revision that can be read.", store.compactRevision)
  out.gauge("history_bytes", "Bytes of keys and values in the history.", store.historyBytes)
}

const certificate = (out: Exposition, { tls }: ProcessSample): void => {
  if (tls === null) return
  out.gauge(
    "tls_certificate_expiry_timestamp_seconds",
    "When the first certificate of the chain or of the client CAs expires, as Unix time.",
    tls.expiresAtMs / 1000
  )
  out.counter("tls_reloads_failed_total", "Times that new certificate files could not be used.", tls.failedReloads)
  out.counter("tls_handshakes_failed_total", "TLS handshakes that failed.", tls.failedHandshakes)
}

/** No label names a token, since only admins may list them. */
const tokenExpiry = (out: Exposition, { tokens }: ProcessSample): void => {
  const [first] = tokens
  out.gauge(
    "token_expiry_timestamp_seconds",
    "When the next token expires, as Unix time.",
    first === undefined ? null : first.expiresAt / 1000
  )
  out.gauge(
    "tokens_expiring",
    "Tokens in their last 14 days, or in the last sixth of a shorter life.",
    tokens.filter(({ isSoon }) => isSoon).length
  )
}

const raft = (out: Exposition, status: Status, node: NodeMetrics): void => {
  out.gauge("raft_has_leader", "1 when this node knows a leader.", flag(status.leader !== null))
  out.gauge("raft_is_leader", "1 when this node is the leader.", flag(status.role === "leader"))
  out.gauge("raft_term", "The node's current term.", status.term)
  out.counter("raft_leader_changes_total", "Times that the known leader changed.", node.leaderChanges)
  out.counter("raft_elections_started_total", "Elections this node started.", node.electionsStarted)
  out.counter("raft_prevote_rejected_total", "Pre-votes that other nodes refused to this node.", node.preVotesRejected)
  out.counter(
    "raft_leader_pauses_total",
    "Times that this node stalled for more than half an election timeout while it was the leader.",
    node.leaderPauses
  )
  out.counter(
    "state_disagreements_total",
    "Times that the members' states differed and no state had a majority.",
    node.disagreements
  )
  out.gauge("raft_proposals_committed_index", "The highest index known to be committed.", status.commit)
  out.gauge("raft_proposals_applied_index", "The highest index applied.", status.applied)
  out.gauge("raft_proposals_pending", "Writes that are waiting to be committed.", node.proposalsPending)
  out.counter("raft_proposals_total", "Writes proposed by this node.", node.proposals)
  out.counter("raft_proposals_failed_total", "Writes that failed on this node.", node.proposalsFailed)
  out.gauge("raft_reads_pending", "Reads that are waiting for a quorum round.", node.readsPending)
  out.counter("raft_reads_total", "Reads served by this node.", node.reads)
  out.counter("raft_read_rounds_total", "Quorum rounds made for reads; a round can serve several.", node.readRounds)
  out.gauge("raft_log_entries", "Entries in the log.", node.logEntries)
  out.gauge("raft_ready", "1 when every readiness check passes.", flag(Object.values(status.ready).every(Boolean)))
}

const peers = (out: Exposition, status: Status, node: NodeMetrics): void => {
  const each = (value: (peer: NodeMetrics["peers"][number]) => number) =>
    node.peers.map((peer) => ["", { peer: peer.id }, value(peer)] as const)
  out.family("peer_connected", "gauge", "1 while connected to the peer.", each((peer) => flag(peer.connected)))
  out.family("peer_sent_bytes_total", "counter", "Bytes sent to the peer.", each((peer) => peer.sentBytes))
  out.family(
    "peer_received_bytes_total",
    "counter",
    "Bytes received from the peer.",
    each((peer) => peer.receivedBytes)
  )
  out.family(
    "peer_dropped_messages_total",
    "counter",
    "Messages to the peer that were dropped, because it was not connected or its send buffer was full.",
    each((peer) => peer.droppedMessages)
  )
  out.family(
    "peer_match_lag_entries",
    "gauge",
    "Entries that the peer is behind, as known to the leader.",
    status.members.flatMap((member) =>
      member.lag === null || member.id === status.nodeId ? [] : [["", { peer: member.id }, member.lag] as const]
    )
  )
}

const storage = (out: Exposition, node: NodeMetrics): void => {
  out.counter("storage_log_commits_total", "Durable writes of the log.", node.logCommits)
  out.counter("storage_log_commit_seconds_total", "Time spent writing the log.", node.logCommitSeconds)
  out.counter("storage_checkpoints_total", "Checkpoints of the state.", node.checkpoints)
  out.counter("storage_checkpoint_seconds_total", "Time spent writing checkpoints.", node.checkpointSeconds)
  out.counter("storage_log_written_bytes_total", "Bytes written to the log.", node.logBytes)
  out.gauge("storage_available_bytes", "Free disk space above the reserve, with free pages.", node.diskAvailableBytes)
  out.gauge("storage_state_file_bytes", "Size of the state's file, with its free pages.", node.stateBytes)
  out.gauge("storage_state_used_bytes", "Disk space that entries and history take.", node.stateUsedBytes)
  out.gauge("storage_quota_bytes", "The limit of distkv_storage_state_used_bytes.", node.quotaBytes)
  out.gauge("storage_log_bytes", "Deprecated: use distkv_storage_log_written_bytes_total.", node.logBytes)
  out.gauge("storage_overlay_bytes", "Bytes applied and not yet checkpointed.", node.overlayBytes)
}

const snapshots = (out: Exposition, node: NodeMetrics): void => {
  out.counter("snapshots_built_total", "Snapshots built for followers.", node.snapshotsBuilt)
  out.counter("snapshot_build_seconds_total", "Time spent building snapshots.", node.snapshotBuildSeconds)
  out.counter("snapshot_sent_bytes_total", "Bytes of snapshots sent to followers.", node.snapshotSentBytes)
  out.counter("snapshot_received_bytes_total", "Bytes of snapshots received.", node.snapshotReceivedBytes)
  out.counter("snapshots_installed_total", "Snapshots installed as the state.", node.snapshotsInstalled)
  out.counter(
    "snapshot_install_seconds_total",
    "Time from a snapshot's last byte until it was installed.",
    node.snapshotInstallSeconds
  )
  out.counter(
    "snapshots_failed_total",
    "Snapshots that could not be built, received or installed.",
    node.snapshotsFailed
  )
  out.gauge("snapshot_last_index", "The last entry of the latest snapshot built or installed.", node.snapshotLastIndex)
  out.gauge("snapshot_building", "1 while a snapshot is being built.", flag(node.snapshotBuilding))
  out.gauge("snapshot_receiving", "1 while a snapshot is being received.", flag(node.snapshotReceiving))
}

const keyValue = (out: Exposition, requests: RequestMetrics): void => {
  out.family(
    "kv_requests_total",
    "counter",
    "Requests by operation and result.",
    [...requests.outcomes].flatMap(([op, outcomes]) =>
      [...outcomes].map(([outcome, count]) => ["", { op, outcome }, count] as const)
    )
  )
  out.family(
    "kv_request_duration_seconds",
    "histogram",
    "Time from a request's headers to its response.",
    [...requests.durations].flatMap(([op, durations]) => histogram(op, durations))
  )
}

const callDurations = (out: Exposition, { read, write }: CallDurations): void =>
  out.family(
    "kv_call_duration_seconds",
    "histogram",
    "Time that reads and writes take in this node, including those of a service that embeds it.",
    [...histogram("read", read), ...histogram("write", write)]
  )

const histogram = (op: string, durations: Durations): Array<readonly [string, Labels, number]> => {
  const samples: Array<readonly [string, Labels, number]> = []
  let below = 0
  bucketBounds.forEach((bound, i) => {
    below += durations.buckets[i] ?? 0
    samples.push(["_bucket", { op, le: String(bound) }, below])
  })
  samples.push(["_bucket", { op, le: "+Inf" }, durations.count])
  samples.push(["_sum", { op }, durations.sumSeconds], ["_count", { op }, durations.count])
  return samples
}

const admission = (out: Exposition, node: NodeMetrics): void => {
  out.counter("forwarded_total", "Calls forwarded to the leader.", node.forwarded)
  out.counter("forwarded_retries_total", "Forwarded writes that were sent again.", node.retried)
  out.gauge("sessions", "Open sessions.", node.sessions)
  out.counter("overload_rejections_total", "Calls that got Overloaded.", node.overloaded)
  const reasons = Object.entries(node.overloadedBy ?? {})
  out.labelled("overload_reasons_total", "counter", "Calls that got Overloaded, by what was short.", "reason", reasons)
  out.counter(
    "inbox_dropped_total",
    "Messages from peers that were dropped because the inbox was full.",
    node.peerMessagesDropped
  )
  out.counter(
    "inbox_refused_total",
    "Forwarded writes that were refused because the inbox was full.",
    node.peerWritesRefused
  )
}

const runtime = (out: Exposition, requests: RequestMetrics, sample: ProcessSample): void => {
  out.family(
    "event_loop_delay_seconds",
    "summary",
    "The event loop's delay since the last scrape.",
    sample.loopDelaySeconds.map(([quantile, seconds]) => ["", { quantile }, seconds] as const)
  )
  out.gauge("http_requests_in_flight", "Requests being served.", requests.inFlight)
  out.gauge("http_connections", "Open HTTP connections.", sample.connections)
  out.counter(
    "http_connections_dropped_total",
    "Connections refused because the limit was reached.",
    requests.connectionsDropped
  )
  out.gauge("http_body_bytes", "Bytes of the bodies of requests in progress.", sample.bodyBytes)
  out.gauge("http_reply_bytes", "Bytes of replies and streams that clients have not read yet.", sample.replyBytes)
  out.gauge("process_resident_memory_bytes", "Deprecated: use process_resident_memory_bytes.", sample.residentBytes)
  out.gauge("process_heap_used_bytes", "Used JavaScript heap.", sample.heapUsedBytes)
}
