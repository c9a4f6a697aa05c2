/**
 * Gives a leader more time if it has said that it is short of CPU time. Its garbage collections then take seconds, and
 * an election would only move the load. A follower's own shortage cannot tell that: it ends while the leader is silent.
 */
import type { NodeState } from "../roles/NodeState.ts"

/** The further wait, in election timeouts. The failover still fits into a call's default timeout. */
const extraTimeouts = 1.5

export const awaitsStarvedLeader = ({ election, isVoter, leader, now, parts }: NodeState): boolean =>
  leader !== null && isVoter && parts.transport.isStarved?.(leader) === true &&
  now < election.deadline + extraTimeouts * parts.electionTimeout
