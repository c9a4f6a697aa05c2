import { isFull, listSeeds } from "@distkv/harness"
import { describe } from "@effect/vitest"
import { playRandomRuns } from "./RandomRuns.ts"

describe("more random runs", () => {
  // The first tier has the seeds up to 15.
  playRandomRuns(listSeeds(isFull ? 100 : 12).map((seed) => seed + 15), isFull)
})
