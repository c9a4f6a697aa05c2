/** A node's status and metrics, read from its state between two turns. They need no quorum. */
import { Effect } from "effect"
import type { MemberStatus, NodeMetrics, Readiness, RoleName, Status } from "../DistKv.ts"
import type { ServiceError } from "../DistKvError.ts"
import type { StoreMetrics } from "../DistKvStatus.ts"
import { findMember, isBelowFloor, needsLink } from "../domain/Membership.ts"
import type { LogIndex } from "../domain/Position.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { readDiskStatus } from "../raft/disks/DiskStatus.ts"
import { readUpgradeStatus } from "../raft/membership/Upgrade.ts"
import { withoutNotes } from "../raft/notes/Notes.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { hasPlace } from "../replicas/Place.ts"
import { readReplicaStatus } from "../replicas/Report.ts"
import type { CallDurations } from "./Durations.ts"

const roleName = (node: NodeState): RoleName => {
  if (node.role === "Leader") return "leader"
  if (node.role === "Candidate") return "candidate"
  const own = findMember(node.membership, node.id)
  return own === undefined || own.standing === "voter" ? "follower" : "learner"
}

export const readiness = (node: NodeState, failed: boolean, closing: boolean): Readiness => {
  const { commitLag, commit, machine: { applied }, parts } = node
  const now = parts.clock()
  return {
    leader: node.role === "Leader"
      ? now < (parts.permit?.endIn(node.term) ?? Number.POSITIVE_INFINITY)
      : node.leader !== null && now - node.election.leaderContactAt < parts.electionTimeout,
    applied: node.receiving.progress === null && node.receiving.room.discardedFor === null &&
      parts.permit?.awaitsComparison !== true && commitLag.isWithin(parts.electionTimeout, commit, applied, now),
    storage: !failed && !node.diskSpace.isFull && !node.diskSpeed.isStalled,
    ...(node.leadership?.uploads.isOutage === true && { bucket: false }),
    open: !closing,
    member: node.ownMembership.refused === null && node.ownMembership.isCommittedMember(node.id) &&
      !isBelowFloor(node.membership) && !isBelowFloor(node.machine.membership),
    ...(node.replica !== null && { voters: hasPlace(node, node.replica) })
  }
}

/** The members, with the data from `report`; if it is null, only with what this node knows itself. */
export const memberStatuses = (
  node: NodeState,
  report = node.leadership?.report() ?? null
): ReadonlyArray<MemberStatus> => {
  const reports = new Map(report?.members.map((one) => [one.id, one]))
  const reached = new Set(node.parts.transport.links().filter((link) => link.connected).map((link) => link.id))
  const own = node.receiving.progress
  return node.membership.members.map((member) => {
    const isOwn = member.id === node.id
    const connected = isOwn || reached.has(member.id)
    const isMissed = !connected && needsLink(node.membership, node.id, member.id)
    const known = reports.get(member.id)
    return {
      ...member,
      ...((connected || isMissed) && { connected }),
      healthy: known !== undefined ? known.healthy : node.leader === null && isMissed ? false : null,
      lastContactMs: known?.lastContactMs ?? null,
      match: known?.match ?? null,
      lag: known?.lag ?? null,
      version: known?.version ?? (isOwn ? node.parts.version : null),
      missingKeys: known?.missingKeys ?? null,
      rolledBack: known?.rolledBack ?? null,
      snapshot: (isOwn ? own : null) ?? known?.snapshot ?? null
    }
  })
}

const describeUpgrade = (node: NodeState): Pick<Status, "upgrade"> => {
  const upgrade = readUpgradeStatus(node)
  return upgrade === null ? {} : { upgrade }
}

const describeDisk = (node: NodeState, failed: boolean): Pick<Status, "disk"> => {
  if (failed) return { disk: { state: "failed", problem: "this node has stopped after a failure: its log says why" } }
  const disk = readDiskStatus(node)
  return disk === undefined ? {} : { disk }
}

export const readStatus = (
  node: NodeState,
  failed: boolean,
  closing: boolean,
  report = node.leadership?.report() ?? null
): Status => ({
  clusterId: node.clusterId,
  nodeId: node.id,
  publicKey: node.parts.publicKey,
  address: node.address,
  role: roleName(node),
  term: node.term,
  leader: node.leader,
  commit: Math.max(node.commit, node.commitLag.committed) as LogIndex,
  applied: node.machine.applied,
  revision: node.machine.revision,
  failureTolerance: report?.failureTolerance ?? null,
  members: memberStatuses(node, report),
  ready: readiness(node, failed, closing),
  refused: node.ownMembership.refused,
  snapshot: node.receiving.progress,
  ...(node.replica !== null && { replica: readReplicaStatus(node, node.replica) }),
  ...describeDisk(node, failed),
  ...describeUpgrade(node),
  ...(node.parts.permit !== undefined && { backup: node.parts.permit.readStatus() })
})

/** See `DirectCalls.nextChange`. */
export const nextChange = (node: NodeState): Effect.Effect<void> => {
  const { clusterId, diskSpace: { isFull }, leader, ownMembership: { refused }, term } = node
  return node.conditions.until(() =>
    node.leader !== leader || node.term !== term || node.clusterId !== clusterId ||
    node.diskSpace.isFull !== isFull || node.ownMembership.refused !== refused
  )
}

/** Counters that the node's callers keep. */
export interface CallCounters {
  readonly durations: CallDurations
  proposals: number
  proposalsFailed: number
  reads: number
}

/** Counts an `Overloaded` that did not pass through `Calls`. */
export const countingRefusal = <A, E extends ServiceError, R>(
  { state }: RaftNode,
  call: Effect.Effect<A, E, R>
): Effect.Effect<A, E, R> =>
  Effect.tapError(call, (error) => Effect.sync(() => state.parts.admission.countRefusal(error)))

const readStoreMetrics = ({ applying: { counts }, machine }: NodeState, watches: number): StoreMetrics => ({
  watches,
  leases: withoutNotes(machine.leases).count(),
  leasesExpired: counts.leasesExpired,
  ttlKeys: machine.ends.timedCount,
  ttlKeysExpired: counts.ttlKeysExpired,
  txnsSucceeded: counts.txnsSucceeded,
  txnsFailed: counts.txnsFailed,
  compactRevision: machine.counters.compactRevision,
  historyBytes: machine.counters.historyBytes - machine.counters.historyCutBytes
})

export const readMetrics = (
  { checkpointer, committer, snapshots: { counters: snapshots }, state: node, stateStore, watches }: RaftNode,
  calls: CallCounters
): NodeMetrics => ({
  electionsStarted: node.counters.elections,
  leaderChanges: node.counters.leaderChanges,
  preVotesRejected: node.counters.preVotesRejected,
  leaderPauses: node.counters.pauses,
  disagreements: node.counters.disagreements,
  proposalsPending: node.writes.count,
  proposals: calls.proposals,
  proposalsFailed: calls.proposalsFailed,
  readsPending: node.reads.count,
  reads: calls.reads,
  readRounds: node.counters.readRounds,
  forwarded: node.counters.forwarded,
  retried: node.counters.retried,
  sessions: node.machine.sessions.count,
  overloaded: Object.values(node.parts.admission.refusals).reduce((sum, count) => sum + count),
  overloadedBy: node.parts.admission.refusals,
  peerMessagesDropped: node.parts.admission.dropped,
  peerWritesRefused: node.parts.admission.shed,
  logCommits: committer.counters.commits,
  logCommitSeconds: committer.counters.seconds,
  logBytes: committer.counters.bytes,
  logEntries: node.log.last - node.log.first + 1,
  checkpoints: checkpointer.counters.count,
  checkpointSeconds: checkpointer.counters.seconds,
  overlayBytes: node.machine.dirtyBytes,
  snapshotsBuilt: snapshots.built,
  snapshotBuildSeconds: snapshots.buildSeconds,
  snapshotSentBytes: snapshots.sentBytes,
  snapshotReceivedBytes: snapshots.receivedBytes,
  snapshotsInstalled: snapshots.installed,
  snapshotInstallSeconds: snapshots.installSeconds,
  snapshotsFailed: snapshots.failed,
  snapshotLastIndex: snapshots.lastIndex,
  snapshotBuilding: snapshots.building,
  snapshotReceiving: snapshots.receiving,
  keys: node.machine.counters.keys,
  diskAvailableBytes: node.diskSpace.left,
  diskFreeBytes: node.diskSpace.state && node.diskSpace.state.freeBytes + node.diskSpace.state.reusableBytes,
  stateBytes: stateStore.sizeUnsafe?.() ?? null,
  stateUsedBytes: node.diskSpace.state?.usedBytes ?? null,
  quotaBytes: node.diskSpace.state?.quotaBytes ?? null,
  store: readStoreMetrics(node, watches.count),
  peers: node.parts.transport.traffic()
})
