/** The partition in which all nodes reach a majority. */
import { assert, describe, it } from "@effect/vitest"
import { cutsOfRing } from "../src/faults/Ring.ts"

describe("a ring", () => {
  for (const nodes of [4, 5, 6, 7]) {
    it(`of ${nodes} lets each node reach a majority, but no two the same one`, () => {
      const ids = Array.from({ length: nodes }, (_, i) => i)
      const cuts = cutsOfRing(ids)
      const reached = (id: number) =>
        ids.filter((other) => !cuts.some((cut) => cut.includes(id) && cut.includes(other) && other !== id))
      for (const id of ids) assert.isAbove(reached(id).length, nodes / 2)
      assert.isAbove(cuts.length, 0)
      assert.lengthOf(new Set(ids.map((id) => reached(id).join())), nodes)
    })
  }

  it("of three has no failed link", () => assert.lengthOf(cutsOfRing(["a", "b", "c"]), 0))
})
