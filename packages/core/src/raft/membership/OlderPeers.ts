/** What a node knows of the versions of its peers, and what it refuses because one of them is too old. */
import { MembershipRejected } from "../../DistKvError.ts"
import { floorLevel, missingFeatures } from "../../domain/Features.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { levelOf } from "../../domain/Membership.ts"
import type { Envelope } from "../../domain/PeerMessage.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { Change } from "../rules/Reconfiguration.ts"

/** The level that a peer has told this leader; null if it has told none yet. */
export const findLevel = ({ parts: { transport }, reportedLevels }: NodeState, id: NodeId): number | null =>
  transport.level === undefined ? reportedLevels.get(id) ?? null : transport.level(id)

/** True if a leader cannot be sure that this member reads its cluster's formats. */
export const mayLackLevel = (node: NodeState, id: NodeId): boolean =>
  (findLevel(node, id) ?? floorLevel) < levelOf(node.membership)

/** The error for a node that asks to join, and lacks a feature or the level of the cluster; else null. */
export const refuseOlderJoiner = (
  { membership, parts }: NodeState,
  { features, from, level }: Envelope
): MembershipRejected | null => {
  const missing = [
    ...(features === undefined ? [] : missingFeatures(membership.features ?? 0, features)),
    ...(level !== undefined && level < levelOf(membership) ? [`level ${levelOf(membership)}`] : [])
  ]
  if (missing.length === 0) return null
  const reason = `${from} runs a version that is too old for this cluster: it does not support ` +
    `${missing.join(", ")}. Start it with version ${parts.version}`
  return new MembershipRejected({ reason, final: true })
}

/**
 * Repeats the membership if a member is too old for it, and yet holds it. A node checks the level of a config entry,
 * but not that of a snapshot. The new entry makes it stop with its message, instead of serving what it cannot read.
 */
export const stopOlderMembers = (node: NodeState, match: (id: NodeId) => LogIndex): Change => {
  const { id: own, membership, memberships } = node
  const isOlder = (id: NodeId): boolean => id !== own && (findLevel(node, id) ?? Infinity) < levelOf(membership)
  return membership.members.some(({ id }) => isOlder(id) && match(id) >= memberships.index)
    ? { _tag: "Change", membership }
    : { _tag: "Already", member: null }
}
