/**
 * Keeps a replica's standing in line with its option `voter`, which can differ between the runs of one directory.
 *
 * Invariant (I228): with `voter: false`, a replica joins as a permanent learner, or has itself demoted to one. Its
 * identity notes that first, so that a later run without the option can tell it from an operator's demotion, which must
 * last.
 */
import { Effect } from "effect"
import { findMember } from "../domain/Membership.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import type { ReplicaState } from "../raft/membership/ReplicaState.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { isCurrent } from "./Place.ts"
import { hasLeader } from "./Presence.ts"
import { meetingMs } from "./Survey.ts"

export const joinsAsLearner = ({ id, membership, replica }: NodeState): boolean =>
  replica?.voter === false || (replica?.declinedVote !== true && findMember(membership, id)?.standing === "learner")

export class NonVoter {
  private readonly node: RaftNode
  private readonly replica: ReplicaState
  /** The earliest time of the next request (milliseconds, monotonic). */
  private askAt = Number.NEGATIVE_INFINITY

  constructor(node: RaftNode, replica: ReplicaState) {
    this.node = node
    this.replica = replica
  }

  /** Called with each round of the replica, before it joins. */
  step(): Effect.Effect<void> {
    const { node: { state }, replica: { declinedVote, voter } } = this
    const standing = findMember(state.membership, state.id)?.standing
    const mayBePromoted = standing !== undefined && standing !== "learner"
    if (voter) return declinedVote && mayBePromoted && isCurrent(state) ? this.save(false) : Effect.void
    // A permanent learner without the note is one by an operator's choice.
    if (!declinedVote) return standing === "learner" ? Effect.void : this.save(true)
    if (mayBePromoted && hasLeader(state) && state.parts.clock() >= this.askAt) this.askForDemotion()
    return Effect.void
  }

  private save(declinedVote: boolean): Effect.Effect<void> {
    return Effect.callback((resume) =>
      this.node.saveDeclinedVote(declinedVote, () => {
        this.replica.declinedVote = declinedVote
        resume(Effect.void)
      })
    )
  }

  /** The leader refuses while the quorum needs this vote. The request is then repeated, and the status says so. */
  private askForDemotion(): void {
    const { offer, state } = this.node
    const { clock, electionTimeout } = state.parts
    const deadline = this.askAt = clock() + meetingMs(state)
    const command = { _tag: "DemoteMember", id: state.id, force: false } as const
    offer({ _tag: "Administer", command, deadline, hops: 0, done: () => void (this.askAt = clock() + electionTimeout) })
  }
}
