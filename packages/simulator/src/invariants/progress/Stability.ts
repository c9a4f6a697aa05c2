/**
 * A healthy leader stays leader: no election is caused by a member that is repeatedly isolated, cannot receive or send,
 * or is slow, nor by a removed one (thesis §4.2.3, §9.6). Checked during calm phases.
 */
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const stability = (world: GlobalView): Invariant => ({
  id: "I31",
  title: "a healthy leader stays leader",
  stepped: (node, view) => {
    const { calm } = world
    if (calm === null) return
    if (node.id === calm.leader) {
      if (view.role === "Leader" && view.term === calm.term) return
      world.violate("I31", `${node.id}, the healthy leader of term ${calm.term}, is ${view.role} of term ${view.term}`)
    } else if (view.role === "Leader") {
      world.violate("I31", `${node.id} leads term ${view.term} beside the healthy leader ${calm.leader}`)
    }
  }
})
