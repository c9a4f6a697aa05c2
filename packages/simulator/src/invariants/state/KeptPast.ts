/**
 * I38: the history is cut only by committed entries, and everything above the cut can be read.
 *
 * A node may lack a part of the past that others have: if its store cannot keep the past, or if it got its state in a
 * snapshot of such a store.
 */
import { StoreMoments } from "../../clients/StoreMoments.ts"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const keptPast = (world: GlobalView): Invariant => {
  const model = new StoreMoments(world.applied.commands)
  return {
    id: "I38",
    title: "only committed entries cut the past",
    stepped: ({ disk, id }, { machine }) => {
      model.goOn()
      const { applied, counters, hasPast, isReplacing, readableFrom } = machine
      const { compactRevision } = model.positions[applied]!
      if (counters.compactRevision !== compactRevision) {
        world.violate(
          "I38",
          `${id} is compacted up to ${counters.compactRevision} after entry ${applied}, not ${compactRevision}`
        )
      }
      // While a snapshot replaces the state, the store may already have the new one.
      if (!hasPast || isReplacing || readableFrom === compactRevision) return
      const mayLackSome = disk.state.installed !== null &&
        [...world.nodes.values()].some((node) => !node.disk.state.keepsPast)
      if (readableFrom < compactRevision || !mayLackSome) {
        world.violate("I38", `${id} can read from ${readableFrom} on, although the cut is at ${compactRevision}`)
      }
    }
  }
}
