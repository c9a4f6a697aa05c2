/** What a replica tells its leader about itself, and what it learns from the replies while it closes. */
import { feature } from "../../domain/Features.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { findMember, levelOf, voterIds } from "../../domain/Membership.ts"
import type { PeerMessageOf } from "../../domain/PeerMessage.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { atOnceWithin, mustShrink, type VoterState } from "../rules/Shrinking.ts"
import type { ReplicaState } from "./ReplicaState.ts"
import { listClosed } from "./TombstoneNotes.ts"
import { listConnected } from "./Upkeep.ts"

/** True if `id` votes in a membership that is, or may become, the committed one. */
export const mayVote = ({ memberships }: NodeState, id: NodeId): boolean =>
  memberships.possible.some((one) => findMember(one, id)?.standing === "voter")

/** True if a report is due for the sake of a close. Each brings a reply, so they follow each other until the end. */
export const mustAnnounce = ({ now, parts, replica, term }: NodeState): boolean =>
  replica?.isLeaving === true &&
  (replica.told?.term !== term ||
    (replica.reply?.released !== true && now - replica.told.lastAt >= parts.heartbeat / 2))

/** True if this voter has to give up its vote, and its leader runs version 0.4.0, which does not know that. */
export const shrinksUnderOldLeader = (node: NodeState): boolean => {
  const { leader, membership, parts, replica, term } = node
  if (replica?.mayShrink !== true || replica.reply?.term !== term || leader === null || !node.isVoter) return false
  if (((parts.transport.features(leader) ?? feature.level) & feature.level) !== 0) return false
  const [{ closing }, connected] = [replica.reply, listConnected(node)]
  return mustShrink(
    voterIds(membership).map((id): VoterState => {
      if (connected.has(id)) return closing.includes(id) ? "closing" : "staying"
      return closing.includes(id) || listClosed(membership).includes(id) ? "closed" : "lost"
    })
  )
}

/**
 * The field `ephemeral` of a report. It is also true for a voter with a lasting disk that has waited to give up its
 * vote, because a leader of 0.4.0 demotes only ephemeral voters. And a member with `voter: false` is not expected back,
 * so leaders of all versions forget it once it has closed.
 */
const reportsAsEphemeral = (node: NodeState): boolean => {
  const { now, parts, replica, term } = node
  const hasWaited = replica?.told?.term === term && now - replica.told.at >= atOnceWithin * parts.electionTimeout
  return replica?.ephemeral === true || replica?.voter === false || (hasWaited && shrinksUnderOldLeader(node))
}

/** Leaders up to version 0.6.0 close the connection at a report with `voter` or `disk`. */
const leaderKnowsNonVoters = ({ leader, membership, parts }: NodeState): boolean =>
  levelOf(membership) >= 3 || (leader !== null && (parts.transport.level?.(leader) ?? 1) >= 3)

const isPermanentLearner = ({ id, membership }: NodeState): boolean =>
  findMember(membership, id)?.standing === "learner"

/** True if this replica is a permanent learner only because of an earlier run, and its leader can change that. */
export const asksForVote = (node: NodeState): boolean =>
  node.replica?.voter === true && node.replica.declinedVote && isPermanentLearner(node) && leaderKnowsNonVoters(node)

/** An older leader is only told that a member with `voter: false` takes no more load, until that one is demoted. */
const describeFitness = (
  node: NodeState,
  { disk, voter }: ReplicaState
): Partial<Pick<PeerMessageOf<"LinkReport">, "full" | "voter" | "disk">> => {
  if (!leaderKnowsNonVoters(node)) return voter || isPermanentLearner(node) ? {} : { full: true }
  return { ...((!voter || asksForVote(node)) && { voter }), ...(disk !== undefined && { disk }) }
}

/** The replica's part of a report to a leader with these features. */
export const announce = (
  node: NodeState,
  features: number
): Partial<Pick<PeerMessageOf<"LinkReport">, "leaving" | "ephemeral" | "zone" | "full" | "voter" | "disk">> => {
  const { now, replica, term } = node
  if (replica === null) return {}
  const { isLeaving, told, zone } = replica
  const ephemeral = reportsAsEphemeral(node)
  if (isLeaving) replica.told = { term, at: told?.term === term ? told.at : now, lastAt: now }
  return {
    ...describeFitness(node, replica),
    ...(isLeaving && (features & feature.upkeep) !== 0 && { leaving: true }),
    ...((features & feature.placement) !== 0 && { ...(ephemeral && { ephemeral }), ...(zone !== null && { zone }) })
  }
}

export const takeLeavingReply = ({ replica, term }: NodeState, reply: PeerMessageOf<"LeavingReply">): void => {
  if (replica?.told?.term === term && reply.term === term) replica.reply = reply
}
