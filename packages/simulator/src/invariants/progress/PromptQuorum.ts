/**
 * Deferral never holds up a commit: a leader and the voters for which it defers no uncommitted entry are a majority.
 * The turn in which a leader steps down sends nothing, so only a second turn without such a majority is a violation.
 */
import type { NodeId, Term } from "@distkv/core"
import { type GlobalView, majority } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"
import { votersOf } from "../membership/Voters.ts"

export const promptQuorum = (world: GlobalView): Invariant => {
  const lacking = new Map<NodeId, Term>()
  return {
    id: "I74",
    title: "batches hold up no quorum",
    stepped: (node, { commit, last, membership, progress, term }) => {
      if (progress === null) return
      const voters = votersOf(membership)
      const prompt = voters.filter((voter) =>
        commit === last || progress.get(voter)?.isDeferred !== true || progress.get(voter)!.next > last
      )
      if (prompt.length >= majority(voters)) return void lacking.delete(node.id)
      if (lacking.get(node.id) === term) {
        world.violate("I74", `${node.id} sends at once only to ${prompt.join(" ")} of ${voters.join(" ")}`)
      }
      lacking.set(node.id, term)
    }
  }
}
