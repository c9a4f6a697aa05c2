/**
 * Each node's part in read leases (`ReadLease.ts`): it withholds its vote, and serves such reads only inside a
 * lease.
 */
import type { NodeState } from "../roles/NodeState.ts"

/** How long a node grants no vote after contact with a leader and after its own start, in milliseconds of its clock. */
export const withholdsMs = ({ parts }: NodeState): number => parts.clockDrift === null ? 0 : parts.electionTimeout

/** The end of that time (milliseconds, monotonic). */
export const withholdsUntil = (node: NodeState): number =>
  Math.max(node.election.leaderContactAt, node.election.startedAt) + withholdsMs(node)

/**
 * True if another node's lease may rely on this node's vote (thesis §6.4.1). Only time ends that: news of its leader,
 * of a closed link or of a higher term does not.
 */
export const withholdsVote = (node: NodeState): boolean => node.now < withholdsUntil(node)

/**
 * True if a read may be served from this node's state at `now` (milliseconds, monotonic) without a round of contact.
 */
export const holdsLease = ({ commit, leadership, machine }: NodeState, now: number): boolean =>
  leadership !== null && now < leadership.leaseUntil && machine.applied === commit
