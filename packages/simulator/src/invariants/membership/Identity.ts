/**
 * Messages from invalid senders change nothing. Forged messages carry a term that no cluster reaches, so no node may
 * ever have such a term. Invalid senders are unknown nodes, members of another cluster, and nodes with a false
 * identity.
 */
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

/** Only forged messages have terms from this value on. */
export const forgedTerm = 2 ** 40

export const identity = (world: GlobalView): Invariant => ({
  id: "I33",
  title: "forged messages change nothing",
  hardState: (node, _before, after) => {
    if (after.term >= forgedTerm) world.violate("I33", `${node.id} takes the forged term ${after.term}`)
  },
  stepped: (node, view) => {
    if (view.term >= forgedTerm) world.violate("I33", `${node.id} takes the forged term ${view.term}`)
  }
})
