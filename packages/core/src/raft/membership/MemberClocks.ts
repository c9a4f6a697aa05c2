/**
 * The wall clocks of all members, as a leader knows them during an upgrade.
 *
 * The time for a rollback begins by the latest clock and ends by the earliest. So a wrong clock can lengthen it, but
 * cannot shorten it while another member's clock is right (I140).
 */
import { feature } from "../../domain/Features.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { levelOf } from "../../domain/Membership.ts"
import type { NodeState } from "../roles/NodeState.ts"

/** Programs of a lower level do not report their clock. */
const firstReportingLevel = 3

/** Milliseconds since 1970. */
export interface MemberClocks {
  readonly earliest: number
  readonly latest: number
}

/** The part of a follower's report that tells its clock. `features` are those of the leader. */
export const reportClock = ({ membership, parts }: NodeState, features: number): { readonly upgradeWallMs?: number } =>
  (features & feature.level) !== 0 && levelOf(membership) < parts.level() ? { upgradeWallMs: parts.wallClock() } : {}

/** Reads the clocks of the members that have these levels. Null until all have reported that are able to. */
export const readMemberClocks = (node: NodeState, levels: ReadonlyMap<NodeId, number>): MemberClocks | null => {
  const times = [node.parts.wallClock()]
  for (const [id, level] of levels) {
    if (id === node.id || level < firstReportingLevel) continue
    const offset = node.reportedClocks.get(id)
    if (offset === undefined) return null
    times.push(Math.floor(node.now + offset))
  }
  return { earliest: Math.min(...times), latest: Math.max(...times) }
}
