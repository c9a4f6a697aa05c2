/** What a node knows of the versions of its peers, and what it refuses because one of them is too old. */
import { type DistKvError, MembershipRejected, Overloaded } from "../../DistKvError.ts"
import { feature, missingFeatures } from "../../domain/Features.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { levelOf } from "../../domain/Membership.ts"
import type { AdminCommand, Envelope } from "../../domain/PeerMessage.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { OpenTransport } from "../../ports/Transport.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { Change } from "../rules/Reconfiguration.ts"

/** The level that a peer has told this leader, which is at least 1; null if it has told none yet. */
export const findLevel = ({ parts: { transport }, reportedLevels }: NodeState, id: NodeId): number | null =>
  transport.level === undefined ? reportedLevels.get(id) ?? null : transport.level(id)

/** True if a leader cannot be sure that this member reads its cluster's formats. Some transports tell nothing. */
export const mayLackLevel = (node: NodeState, id: NodeId): boolean =>
  node.parts.transport.features(id) !== null && (findLevel(node, id) ?? 1) < levelOf(node.membership)

/** The error in a form that the peer can read. Below level 5, a `reason` would make the message malformed. */
export const toReadableError = (node: NodeState, id: NodeId, error: DistKvError): DistKvError =>
  error._tag === "Overloaded" && (findLevel(node, id) ?? 1) < 5
    ? new Overloaded({ message: error.message, retryAfterMs: error.retryAfterMs })
    : error

const knowsCommand = (transport: OpenTransport, id: NodeId, { _tag }: AdminCommand): boolean => {
  const has = (bit: number): boolean => ((transport.features(id) ?? 0) & bit) !== 0
  if (_tag === "Report") return has(feature.reports)
  if (_tag === "LeaseTimes") return has(feature.leases)
  if (_tag === "FinishUpgrade") return has(feature.level)
  return _tag !== "RaiseLevel" || (has(feature.level) && (transport.level?.(id) ?? 1) > 1)
}

/** The error for a command that must not be passed on, because the leader might close the connection; else null. */
export const refuseUnknownCommand = (
  transport: OpenTransport,
  leader: NodeId,
  command: AdminCommand
): MembershipRejected | null => {
  if (knowsCommand(transport, leader, command)) return null
  const finishes = command._tag === "FinishUpgrade" || command._tag === "RaiseLevel"
  const reason = command._tag === "RaiseLevel" && transport.level === undefined
    ? `this node's transport does not tell the version of the leader ${leader}; send the request to that node`
    : `the leader ${leader} runs an older version that does not support this; upgrade it first`
  return new MembershipRejected({ reason, final: finishes && transport.features(leader) !== null })
}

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
 * Repeats the membership if a member is too old for it, and yet holds it. 0.5.0 checks the level of a config entry, but
 * not that of a snapshot. The new entry makes it stop with its message, instead of serving what it cannot read.
 */
export const stopOlderMembers = (node: NodeState, match: (id: NodeId) => LogIndex): Change => {
  const { id: own, membership, memberships } = node
  const isOlder = (id: NodeId): boolean => id !== own && (findLevel(node, id) ?? Infinity) < levelOf(membership)
  return membership.members.some(({ id }) => isOlder(id) && match(id) >= memberships.index)
    ? { _tag: "Change", membership }
    : { _tag: "Already", member: null }
}
