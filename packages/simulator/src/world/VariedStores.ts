/** How the state stores of a random run differ from the usual one. */
import { makePrng, type Prng } from "./Prng.ts"
import type { SimNode } from "./SimNode.ts"

/** Part of the runs with each difference, and part of the nodes in a run that have an old store. */
const share = { runs: 0.3, nodes: 0.4 }

/** Some nodes have a minimal store, which cannot read the past. */
const mixStores = (random: Prng, nodes: ReadonlyArray<SimNode>): void => {
  if (!random.chance(share.runs)) return
  for (const { disk } of nodes) disk.state.keepsPast = !random.chance(share.nodes)
}

/** Each node has a small bound of its own for its checkpoints, or a small cache, or both. */
const drawMemories = (random: Prng, nodes: ReadonlyArray<SimNode>): void => {
  const [isBounded, isCold] = [random.chance(share.runs), random.chance(share.runs)]
  for (const { disk: { memory } } of nodes) {
    if (isBounded) memory.checkpointBytes = random.pick([32, 64, 256]) * 1024
    if (isCold) Object.assign(memory, { missMs: random.pick([1, 10, 60]), cachedRows: 3, blocks: false })
  }
}

export const varyStores = (seed: number, nodes: ReadonlyArray<SimNode>): void => {
  mixStores(makePrng(seed).fork("stores"), nodes)
  drawMemories(makePrng(seed).fork("memory"), nodes)
}
