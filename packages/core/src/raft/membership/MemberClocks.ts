/**
 * The wall clocks of all members, as a leader knows them during an upgrade.
 *
 * The time for a rollback begins by the latest clock and ends by the earliest. So a wrong clock can lengthen it, but
 * cannot shorten it while another member's clock is right (I140).
 */
import type { NodeId } from "../../domain/Identity.ts"
import { levelOf } from "../../domain/Membership.ts"
import type { PeerMessageOf } from "../../domain/PeerMessage.ts"
import type { NodeState } from "../roles/NodeState.ts"

/** Milliseconds since 1970. */
export interface MemberClocks {
  readonly earliest: number
  readonly latest: number
}

/** The part of a follower's report that tells its clock. */
export const reportClock = ({ membership, parts }: NodeState): { readonly upgradeWallMs?: number } =>
  levelOf(membership) < parts.level() ? { upgradeWallMs: parts.wallClock() } : {}

/** Takes the clock from a follower's report. One without a clock is from before that follower's upgrade. */
export const takeClock = (node: NodeState, from: NodeId, { upgradeWallMs }: PeerMessageOf<"LinkReport">): void => {
  if (upgradeWallMs === undefined) node.reportedClocks.delete(from)
  else node.reportedClocks.set(from, upgradeWallMs - node.now)
}

/** Reads the clocks of this node and of these other members. Null until all have reported. */
export const readMemberClocks = (node: NodeState, others: ReadonlyArray<NodeId>): MemberClocks | null => {
  const times = [node.parts.wallClock()]
  for (const id of others) {
    const offset = node.reportedClocks.get(id)
    if (offset === undefined) return null
    times.push(Math.floor(node.now + offset))
  }
  return { earliest: Math.min(...times), latest: Math.max(...times) }
}
