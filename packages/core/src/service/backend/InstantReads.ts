/**
 * Linearizable reads that need no round of contact, for a protocol whose requests come with their sender's term
 * (`docs/internals/decisions/0034-redis-reads-take-one-round-trip.md`).
 */
import { Exit } from "effect"
import type { DirectCalls } from "../../DirectCalls.ts"
import { monotonicMs } from "../../domain/Milliseconds.ts"
import type { RaftNode } from "../../node/RaftNode.ts"
import { holdsLease } from "../../raft/reads/VoteWithholding.ts"
import type { Witness } from "../../raft/roles/Leadership.ts"

export interface InstantReads {
  /** This node's term, if it follows that leader in it. */
  readonly readTermUnder: (leader: string) => number | undefined
  /**
   * The `modRevision` that a key has had at some moment since the witness read its term, or without one, has now.
   * Undefined if the key is absent, or if only a round of contact could tell.
   */
  readonly readRevision: (key: string, witness?: Witness) => number | undefined
  /** True if this node leads because that leader has fallen silent, and has not heard from it since. */
  readonly isSilentPredecessor: (id: string) => boolean
}

export const makeInstantReads = ({ clock, state }: RaftNode, get: DirectCalls["get"]): InstantReads => ({
  readTermUnder: (leader) => state.leader === leader && leader !== state.id ? state.term : undefined,
  isSilentPredecessor: (id) => state.leadership !== null && state.suspicion.isStillSilent(id, monotonicMs(clock)),
  readRevision: (key, witness) => {
    const { commit, leadership, machine, turn } = state
    if (leadership === null || turn.next !== null || machine.applied !== commit || machine.isReplacing) return undefined
    const now = monotonicMs(clock)
    if (!leadership.isConfirmedBy(witness, now) && !holdsLease(state, now)) return undefined
    let revision: number | undefined
    // A stale read of a state that is not being replaced calls back at once.
    get(key, { consistency: "stale" }, (exit) => revision = Exit.isSuccess(exit) ? exit.value.modRevision : undefined)
    return revision
  }
})
