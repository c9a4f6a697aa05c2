import { describe } from "@effect/vitest"
import { playRandomRuns } from "./RandomRuns.ts"

describe("a hundred random runs", () => {
  playRandomRuns({ firstSeed: 16, minSeeds: 100, mostMissing: 0, times: 2 })
})
