import { assert, it } from "@effect/vitest"
import { PacedRefusals } from "../../../src/domain/overload/PacedRefusals.ts"

// fails-with: refuses-all-in-one-turn
it("thousands of delayed refusals are given over many turns, each once and in order", () => {
  const timers: Array<() => void> = []
  const refusals = new PacedRefusals((_, action) => timers.push(action))
  const all = Array.from({ length: 10_000 }, (_, n) => n)
  const given: Array<number> = []
  for (const n of all) refusals.add(() => given.push(n))
  for (const fire of timers) {
    const before = given.length
    fire()
    assert.isAtMost(given.length - before, 250)
  }
  assert.deepStrictEqual(given, all)
})
