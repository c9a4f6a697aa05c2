/** Some nodes of some runs have a store that was written for the first release, which cannot read the past. */
import type { Prng } from "./Prng.ts"
import type { SimNode } from "./SimNode.ts"

/** Part of the runs with such stores, and part of the nodes in these runs. */
const share = { runs: 0.3, nodes: 0.4 }

export const mixStores = (random: Prng, nodes: Iterable<SimNode>): void => {
  if (!random.chance(share.runs)) return
  for (const { disk } of nodes) disk.state.keepsPast = !random.chance(share.nodes)
}
