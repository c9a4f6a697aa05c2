import { describe } from "@effect/vitest"
import { playRandomRuns } from "./RandomRuns.ts"

describe("ten random runs", () => {
  playRandomRuns(Array.from({ length: 10 }, (_, i) => 6 + i), false)
})
