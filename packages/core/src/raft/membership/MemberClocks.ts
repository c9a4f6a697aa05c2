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

/** True if this node and a peer of this level both know `upgradeWallMs`. Older leaders close the connection at it. */
const sharesClocks = ({ parts }: NodeState, level: number): boolean => Math.min(level, parts.level()) >= 3

/** The part of a follower's report that tells its clock. It is empty if the transport tells no levels. */
export const reportClock = (node: NodeState, leader: NodeId): { readonly upgradeWallMs?: number } => {
  const { membership, parts } = node
  const isWanted = levelOf(membership) < parts.level() && sharesClocks(node, parts.transport.level?.(leader) ?? 1)
  return isWanted ? { upgradeWallMs: parts.wallClock() } : {}
}

/** Takes the clock from a follower's report, or notes that this follower cannot tell it. */
export const takeClock = (node: NodeState, from: NodeId, report: PeerMessageOf<"LinkReport">): void => {
  const { level = 1, upgradeWallMs } = report
  if (!sharesClocks(node, level)) node.reportedClocks.delete(from)
  else node.reportedClocks.set(from, upgradeWallMs === undefined ? null : upgradeWallMs - node.now)
}

/** Reads the clocks of the members that have these levels. Null until all have reported that are new enough. */
export const readMemberClocks = (node: NodeState, levels: ReadonlyMap<NodeId, number>): MemberClocks | null => {
  const times = [node.parts.wallClock()]
  for (const [id, level] of levels) {
    if (id === node.id || !sharesClocks(node, level)) continue
    const offset = node.reportedClocks.get(id)
    if (offset === undefined) return null
    if (offset !== null) times.push(Math.floor(node.now + offset))
  }
  return { earliest: Math.min(...times), latest: Math.max(...times) }
}
