/** What a replica tells its leader about itself, and what it learns from the replies while it closes. */
import type { NodeId } from "../../domain/Identity.ts"
import { findMember } from "../../domain/Membership.ts"
import type { PeerMessageOf } from "../../domain/PeerMessage.ts"
import type { NodeState } from "../roles/NodeState.ts"

/** True if `id` votes in a membership that is, or may become, the committed one. */
export const mayVote = ({ memberships }: NodeState, id: NodeId): boolean =>
  memberships.possible.some((one) => findMember(one, id)?.standing === "voter")

/** True if a report is due for the sake of a close. Each brings a reply, so they follow each other until the end. */
export const mustAnnounce = ({ now, parts, replica, term }: NodeState): boolean =>
  replica?.isLeaving === true &&
  (replica.told?.term !== term ||
    (replica.reply?.released !== true && now - replica.told.lastAt >= parts.heartbeat / 2))

const isPermanentLearner = ({ id, membership }: NodeState): boolean =>
  findMember(membership, id)?.standing === "learner"

/** True if this replica is a permanent learner only because of an earlier run. */
export const asksForVote = (node: NodeState): boolean =>
  node.replica?.voter === true && node.replica.declinedVote && isPermanentLearner(node)

/** The replica's part of a report. A member with `voter: false` counts as ephemeral, since it is not expected back. */
export const announce = (
  node: NodeState
): Partial<Pick<PeerMessageOf<"LinkReport">, "leaving" | "ephemeral" | "zone" | "voter" | "disk">> => {
  const { now, replica, term } = node
  if (replica === null) return {}
  const { disk, ephemeral, isLeaving, voter, zone } = replica
  if (isLeaving) replica.told = { term, lastAt: now }
  return {
    ...((!voter || asksForVote(node)) && { voter }),
    ...(disk !== undefined && { disk }),
    ...(isLeaving && { leaving: true }),
    ...((ephemeral || !voter) && { ephemeral: true }),
    ...(zone !== null && { zone })
  }
}

export const takeLeavingReply = ({ replica, term }: NodeState, reply: PeerMessageOf<"LeavingReply">): void => {
  if (replica?.told?.term === term && reply.term === term) replica.reply = reply
}
