/** I79: a node that holds only some of its expiring keys in memory counts them all, and overlooks no end. */
import type { NodeId } from "@distkv/core"
import { firstPlace } from "@distkv/core/internal/simulator"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const indexedExpiry = (world: GlobalView): Invariant => {
  /** The last checkpoint that was checked on each node. */
  const checked = new Map<NodeId, number>()
  return {
    id: "I79",
    title: "expiring keys in memory and on disk agree",
    started: ({ id }) => void checked.delete(id),
    stepped: ({ disk: { state: { expiry } }, id }, { machine: { applied, checkpointed, ends, isReplacing } }) => {
      if (expiry === undefined || isReplacing || applied !== checkpointed || checked.get(id) === applied) return
      checked.set(id, applied)
      let stored = 0
      for (const [, count] of expiry.countsUnsafe()) stored += count
      const counted = ends.timedCount + ends.leasedCount
      if (counted !== stored) world.violate("I79", `${id} counts ${counted} expiring keys, but has stored ${stored}`)
      if (ends.dirtyBytes !== 0) world.violate("I79", `${id} keeps changes of expiring keys after their checkpoint`)
      const [first] = expiry.pageUnsafe(null, firstPlace)
      if (first !== undefined && first.until < ends.nextEnd) {
        world.violate("I79", `${id} expects no end before ${ends.nextEnd}, but ${first.key} ends at ${first.until}`)
      }
    }
  }
}
