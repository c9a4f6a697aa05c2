import { describe } from "@effect/vitest"
import { playRandomRuns } from "./RandomRuns.ts"

describe("ten random runs", () => {
  playRandomRuns({ firstSeed: 6, minSeeds: 10, mostMissing: 20, times: 1 })
})
