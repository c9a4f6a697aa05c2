/** What a node's state says about the node itself, for its meetings and its report. */
import { ownFeatures } from "../domain/Features.ts"
import type { ClusterId } from "../domain/Identity.ts"
import { foundedClusterId, voterIds } from "../domain/Membership.ts"
import { listPredecessors } from "../raft/membership/TombstoneNotes.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import type { Presence } from "./Meeting.ts"

/** True if this node leads, or has heard from a leader within an election timeout. */
export const hasLeader = ({ election, leader, parts, role }: NodeState): boolean =>
  role === "Leader" || (leader !== null && parts.clock() - election.leaderContactAt < parts.electionTimeout)

/** The node's cluster. A node that has the first entry belongs to it, even before the id is durable. */
export const readClusterId = ({ clusterId, log, membership }: NodeState): ClusterId | null =>
  clusterId ?? (log.last > 0 ? foundedClusterId(membership) : null)

/** True for a sole voter that may not campaign yet. */
export const isSurveying = ({ ownMembership, replica }: NodeState): boolean =>
  replica?.hasSurveyed === false && ownMembership.isSoleVoter

/** True if the other replica runs on a copy of this node's directory, or this node on a copy of the other's. */
export const isTwin = (node: NodeState, other: Presence): boolean =>
  other.incarnation === node.parts.incarnation && other.run !== node.session.run

/**
 * True for a member with `voter: false` that founders ignore. One with data may hold the last copy of it, so it is
 * ignored only if it has no leader, and a bucket decides whether its cluster has ended.
 */
export const isIgnoredByFounders = ({ parts }: NodeState, other: Presence): boolean =>
  other.voter === false && (other.clusterId === null || (parts.permit !== undefined && !other.hasLeader))

export const readPresence = (node: NodeState): Presence => ({
  id: node.id,
  incarnation: node.parts.incarnation,
  run: node.session.run,
  address: node.introduction?.address ?? null,
  http: node.parts.http,
  features: ownFeatures,
  level: node.parts.level(),
  clusterId: readClusterId(node),
  hasLeader: node.ownMembership.refused === null && hasLeader(node),
  expect: node.replica?.mayFound === true ? node.replica.expect : null,
  commit: node.commit,
  isSoleVoter: node.ownMembership.isSoleVoter,
  ...(node.replica?.zone != null && { zone: node.replica.zone }),
  ...(node.replica?.voter === false && !node.isVoter && { voter: false }),
  ...(node.replica?.disk !== undefined && { disk: node.replica.disk }),
  predecessors: listPredecessors(node.membership),
  log: { last: node.log.lastId, voters: voterIds(node.membership) }
})
