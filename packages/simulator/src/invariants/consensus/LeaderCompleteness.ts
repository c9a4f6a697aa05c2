/**
 * An entry committed in one term is in the logs of the leaders of all later terms (paper figure 3: Leader
 * Completeness).
 */
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const leaderCompleteness = (world: GlobalView): Invariant => ({
  id: "I4",
  title: "leader completeness",
  elected: (node, view) => {
    // A chain covers all previous entries, so checking the last required entry is sufficient.
    for (let index = world.committed.length; index > 0; index--) {
      const committed = world.committed[index - 1]!
      if (committed.knownIn >= view.term) continue
      if (node.log[index - 1]?.chain === committed.chain) return
      world.violate(
        "I4",
        `${node.id} leads term ${view.term} without entry ${committed.term}.${index}, committed by term ${committed.knownIn}`
      )
      return
    }
  }
})
