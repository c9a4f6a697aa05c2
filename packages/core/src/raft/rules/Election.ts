/**
 * Who may be elected (paper §5.2, §5.4.1; thesis §4.2.3, §9.6).
 *
 * Invariant: a node votes at most once per term, and only for a candidate whose log holds every entry that may be
 * committed; so there is at most one leader per term, and it has all committed entries.
 */
import type { NodeId } from "../../domain/Identity.ts"
import type { LogId, Term } from "../../domain/Position.ts"

/** True if a log ending at `candidate` is at least as up-to-date as one ending at `own`: terms first, then length. */
export const isUpToDate = (candidate: LogId, own: LogId): boolean =>
  candidate.term > own.term || (candidate.term === own.term && candidate.index >= own.index)

/** The voter's knowledge when it is asked. */
export interface Voter {
  readonly term: Term
  readonly votedFor: NodeId | null
  readonly lastLog: LogId
  /** True if it leads, heard from a leader less than an election timeout ago, or withholds its vote for a lease. */
  readonly hasFreshLeader: boolean
}

/** The candidate's request. */
export interface Ballot {
  readonly candidate: NodeId
  readonly term: Term
  readonly preVote: boolean
  /** True if the current leader ordered the campaign (thesis §3.10). Vote stickiness does not apply then. */
  readonly transfer: boolean
  readonly lastLog: LogId
}

/**
 * How to answer.
 *
 * - `ignore`: there is a fresh leader (vote stickiness, thesis §4.2.3). The term stays as it is.
 * - `refuse`: answered with the voter's own term. A real request of a higher term raises that first.
 * - `grant`: a real vote is durable before it is sent; a pre-vote leaves no trace.
 */
export type Answer = "grant" | "refuse" | "ignore"

export const answerBallot = (voter: Voter, ballot: Ballot): Answer => {
  if (ballot.term < voter.term) return "refuse"
  if (voter.hasFreshLeader && !ballot.transfer) return ballot.preVote ? "refuse" : "ignore"
  if (!isUpToDate(ballot.lastLog, voter.lastLog)) return "refuse"
  // A pre-vote asks about a term that the candidate has not entered yet; it must be one that could still be won.
  if (ballot.preVote) return ballot.term > voter.term ? "grant" : "refuse"
  if (ballot.term > voter.term) return "grant"
  return voter.votedFor === null || voter.votedFor === ballot.candidate ? "grant" : "refuse"
}

/** Which of two nodes that ask for pre-votes together goes on: the one with the later log, or else the smaller id. */
export const hasPrecedence = (one: Pick<Ballot, "candidate" | "lastLog">, other: typeof one): boolean =>
  isUpToDate(one.lastLog, other.lastLog) && (!isUpToDate(other.lastLog, one.lastLog) || one.candidate < other.candidate)
