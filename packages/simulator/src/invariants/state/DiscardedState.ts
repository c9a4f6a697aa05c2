/**
 * A node that has discarded its state for a snapshot takes no entries, applies none and does not lead. So its log never
 * becomes one that the cluster cannot do without (paper §5.4.1). `SimState` checks that no entry is read.
 */
import type { GlobalView, NodeRecord } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const discardedState = (world: GlobalView): Invariant => {
  const forbid = (what: string) => ({ disk, id }: NodeRecord): void => {
    if (disk.state.discardedFor !== null) world.violate("I76", `${id} ${what} without a state`)
  }
  return {
    id: "I76",
    title: "a node without a state only votes",
    appended: forbid("takes entries"),
    applied: forbid("applies an entry"),
    elected: forbid("leads")
  }
}
