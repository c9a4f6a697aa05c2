/** What a replica tells its leader about itself, and what it learns from the replies while it closes. */
import { feature } from "../../domain/Features.ts"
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

/** The replica's part of a report to a leader with these features. */
export const announce = (
  { now, replica, term }: NodeState,
  features: number
): Pick<PeerMessageOf<"LinkReport">, "leaving" | "ephemeral" | "zone"> => {
  if (replica === null) return {}
  const { ephemeral, isLeaving, told, zone } = replica
  if (isLeaving) replica.told = { term, at: told?.term === term ? told.at : now, lastAt: now }
  return {
    ...(isLeaving && (features & feature.upkeep) !== 0 && { leaving: true }),
    ...((features & feature.placement) !== 0 && { ...(ephemeral && { ephemeral }), ...(zone !== null && { zone }) })
  }
}

export const takeLeavingReply = ({ replica, term }: NodeState, reply: PeerMessageOf<"LeavingReply">): void => {
  if (replica?.told?.term === term && reply.term === term) replica.reply = reply
}
