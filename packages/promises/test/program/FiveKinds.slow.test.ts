/**
 * One program of seeded random calls, on five kinds of store. A careless caller must get in each of them what a careful
 * one gets in memory. `DISTKV_SEEDS` is the number of seeds, and `-t "seed 7:"` then picks one.
 */
import { isFull, listSeeds } from "@distkv/harness"
import { assert, beforeAll, describe, expect, it } from "vitest"
import { open } from "../../src/index.ts"
import { forEachKind } from "../Kinds.ts"
import { Caller } from "./Caller.ts"
import { play, type Seen } from "./Program.ts"
import { takeAll } from "./Step.ts"

describe.each(listSeeds(isFull ? 10 : 1))("seed %i:", (seed) => {
  const careful = new Caller("careful")
  let expected: ReadonlyArray<Seen> = []
  beforeAll(async () => {
    await using store = await open({ memory: true, logLevel: "none" })
    expected = await takeAll(play(seed, store, careful))
  })

  it("the program makes every call of the API", () => {
    assert.deepStrictEqual(careful.listUnusedCalls(), [])
  })

  forEachKind((store) =>
    it("a careless caller gets the same results", { timeout: 300_000 }, async () => {
      let index = 0
      for await (const { lines, step } of play(seed, store(), new Caller("careless"))) {
        expect(lines, step).toEqual(expected[index++]?.lines)
      }
    })
  )
})
