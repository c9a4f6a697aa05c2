/** The texts and the status with which a replica says what it waits for. */
import type { ReplicaStatus } from "../DistKvStatus.ts"
import { awaitsSettingAside, refusalText } from "../domain/Identity.ts"
import { mayAwaitUploads } from "../domain/LogRules.ts"
import type { MemberChange } from "../domain/Membership.ts"
import { asksForVote } from "../raft/membership/Announcing.ts"
import { isFleetingAmongLasting } from "../raft/membership/Disks.ts"
import type { ReplicaState } from "../raft/membership/ReplicaState.ts"
import { listConnected } from "../raft/membership/Upkeep.ts"
import { findZone } from "../raft/membership/Zones.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { isUpToDate } from "../raft/rules/Election.ts"
import { isQuorum } from "../raft/rules/Quorum.ts"
import { listCriticalZones } from "../raft/rules/Spread.ts"
import type { Presence } from "./Meeting.ts"
import { hasLeader } from "./Presence.ts"

/** In election timeouts. Recovery can lose writes, so it is not suggested during an ordinary start or election. */
const recoveryAfter = 10

/** What to do about a cluster without a leader. */
export const describeRemedy = (
  { election, parts }: NodeState,
  start = "Start most of its voters with their disks"
): string => {
  const silentMs = parts.clock() - Math.max(election.leaderContactAt, election.startedAt)
  if (silentMs < recoveryAfter * parts.electionTimeout) return start
  return `${start}. If those disks are lost, stop all replicas, run distkv recover --force-new-cluster on the member ` +
    "with the newest data or restore a backup, start that replica, and then the others with empty directories. " +
    "That loses all writes that the member or the backup lacks, even acknowledged ones"
}

/**
 * Names the missing voters that these replicas of one cluster cannot do without, if any. The newest log decides,
 * because a replica that closed early does not know that it has lost its vote since.
 */
export const describeNeededVoters = (node: NodeState, present: ReadonlyArray<Presence>): string | null => {
  const [newest] = present.map(({ log }) => log).sort((a, b) => isUpToDate(a.last, b.last) ? -1 : 1)
  if (newest === undefined || newest.voters.length > 2 || present.some((one) => one.hasLeader)) return null
  const connected = listConnected(node)
  const needed = newest.voters.filter((id) => !connected.has(id) && !present.some((one) => one.id === id)).join(" and ")
  if (needed === "") return null
  const role = newest.voters.length === 1 ? "which was its last voter" : "because it has only two voters"
  return `the cluster has no quorum without ${needed}, ${role}. ${
    describeRemedy(node, `Start ${needed} with the same data`)
  }`
}

/** What a member or its cluster lacks; null if they lack nothing. */
export const describeLack = (node: NodeState, replica: ReplicaState): string | null => {
  const { membership, ownMembership: { refused } } = node
  if (refused !== null) {
    return refused === "rolledBack" && replica.setsAside === true
      ? awaitsSettingAside
      : refusalText[refused]
  }
  const connected = listConnected(node)
  const voters = membership.members.filter(({ standing }) => standing === "voter")
  const away = voters.filter(({ id }) => !connected.has(id)).map(({ id }) => id).join(", ")
  if (!hasLeader(node)) {
    return voters.length === 0 || isQuorum(membership, (id) => connected.has(id))
      ? "the cluster is electing a leader"
      : `the cluster has no quorum, because its voters ${away} cannot be reached. ${describeRemedy(node)}`
  }
  if (node.floor.obstacle !== null) return node.floor.obstacle
  if (!node.ownMembership.isCommittedMember(node.id)) return "this replica is catching up with the leader"
  if (!replica.voter && node.isVoter) {
    return "this member has voter: false, but keeps its directory's vote until the other voters can do without it"
  }
  if (asksForVote(node)) return "this directory has run with voter: false, and asks the leader for its vote"
  const expect = membership.upkeep?.expect
  if (expect === undefined) return null
  const spares = membership.members.filter(({ id, standing }) => standing === "joining" && connected.has(id))
  const next = spares.some(({ id }) => !isFleetingAmongLasting(node, id))
    ? "a learner is about to take over"
    : `start another replica${spares.length > 0 ? " with a persistent volume" : ""}`
  if (away !== "") {
    return `no contact with ${away}, of ${voters.length} voters. Unless that is only a restart, ${next}`
  }
  const awaitsUploads = node.parts.permit?.wantsHold === true && mayAwaitUploads(membership)
  const disk = awaitsUploads ? "" : ", whose disk alone acknowledges writes"
  const risk = voters.length === 1 ? `, and ends if ${voters[0]?.id} is lost${disk}` : ""
  return voters.length < expect ? `the cluster has ${voters.length} of ${expect} voters${risk}: ${next}` : null
}

const verbs = { promoted: "is now a voter", demoted: "is now a learner", forgotten: "is no longer a member" } as const

export const describeChange = ({ action, member, reason }: MemberChange): string =>
  `${member} ${verbs[action]}: ${reason}`

export const describeOtherCluster = ({ address, clusterId }: ReplicaStatus["otherClusters"][number]): string =>
  `the node at ${address} belongs to another cluster, ${clusterId}. Clusters never merge: decide which data to keep, ` +
  "and empty the directories of the other cluster's replicas, or give them other peers"

export const readReplicaStatus = (node: NodeState, replica: ReplicaState): ReplicaStatus => {
  const { changeCount = 0, changes = [], expect = replica.expect } = node.memberships.lastCommitted.upkeep ?? {}
  const { report } = replica
  // A member's own state is newer than the report.
  const waiting = hasLeader(node) || node.ownMembership.refused !== null ? describeLack(node, replica) : report.waiting
  const { membership } = node
  const voters = membership.members.filter(({ standing }) => standing === "voter")
    .map((voter) => ({ ...voter, zone: findZone(membership, voter.id) }))
  const zones = voters.some(({ zone }) => zone !== null) && { criticalZones: listCriticalZones(voters) }
  return { ...report, expect, waiting, changes, changeCount, ...zones }
}
