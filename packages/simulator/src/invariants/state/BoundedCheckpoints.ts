/** I240: no node applies an entry while its next checkpoint would take twice its bound of memory. */
import type { NodeId } from "@distkv/core"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const boundedCheckpoints = (world: GlobalView): Invariant => {
  /** The estimate after each node's last entry. */
  const estimates = new Map<NodeId, number>()
  return {
    id: "I240",
    title: "checkpoints fit in memory",
    applied: ({ disk: { memory }, id }, { machine }) => {
      if (memory.checkpointBytes === undefined) return
      const before = machine.unfrozen.entries === 1 ? 0 : estimates.get(id) ?? 0
      estimates.set(id, machine.checkpointMemory)
      if (before < 2 * machine.checkpointMemoryBound) return
      world.violate("I240", `${id} adds to a checkpoint of ${before} bytes, whose bound is ${memory.checkpointBytes}`)
    }
  }
}
