import { assert, it } from "vitest"
import { loadHarness, targets } from "./Targets.ts"

it.each(targets)("the harness $name accepts its seeds, and refuses some that are cut short", async (target) => {
  const { fuzz, listSeeds } = await loadHarness(target)
  const seeds = listSeeds().map((seed) => Buffer.from(seed))
  assert.isEmpty(seeds.filter((seed) => !fuzz(seed)).map((seed) => seed.toString("hex", 0, 40)))
  assert.include(seeds.map((seed) => fuzz(seed.subarray(0, -1))), false)
}, 120_000)
