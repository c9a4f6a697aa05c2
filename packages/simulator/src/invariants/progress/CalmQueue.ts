/** The pending events of a calm phase's leader, oldest first. */
import type { Calm } from "../../CalmPhase.ts"
import type { GlobalView, NodeRecord } from "../GlobalView.ts"

interface LeaderQueue {
  readonly calm: Calm
  /** World milliseconds. */
  readonly queue: Array<{ readonly index: number; readonly at: number }>
}

/** Returns the calm phase that a node leads, with its queue, or null. Each phase has a new queue. */
export const calmQueue = (world: GlobalView): (node: NodeRecord) => LeaderQueue | null => {
  let current: LeaderQueue | null = null
  return (node) => {
    const { calm } = world
    if (calm === null || node.id !== calm.leader) return null
    if (current?.calm !== calm) current = { calm, queue: [] }
    return current
  }
}
