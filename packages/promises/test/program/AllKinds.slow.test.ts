/**
 * One program of seeded random calls, on every kind of store. A careless caller must get in each of them what a careful
 * one gets in memory. `DISTKV_SEEDS` is the number of seeds, and `-t "seed 7:"` then picks one.
 */
import { isFull, listSeeds } from "@distkv/harness"
import { loadavg } from "node:os"
import { assert, describe, it, onTestFailed } from "vitest"
import { type LogEntry, open } from "../../src/index.ts"
import { forEachKind } from "../Kinds.ts"
import { Caller } from "./Caller.ts"
import { listUndecidedCalls } from "./CommitCases.ts"
import { play, type Seen } from "./Program.ts"
import { takeAll } from "./Step.ts"

/** It also prints after a timeout, whose error names no step. */
const explainFailure = (seed: number, { timeline }: Caller): void =>
  onTestFailed(() => {
    const command = `DISTKV_FIRST_SEED=${seed} DISTKV_SEEDS=1 npm test -- --full ${import.meta.filename}`
    process.stderr.write(`${timeline.describe()}\nThe load is ${loadavg()[0]}. To run this seed again: ${command}\n`)
  })

describe.each(listSeeds(isFull ? 10 : 1))("seed %i:", (seed) => {
  const careful = new Caller("careful")
  const playCarefully = async (): Promise<ReadonlyArray<Seen>> => {
    await using store = await open({ memory: true, log: careful.timeline.log })
    return await takeAll(play(seed, store, careful))
  }
  let reference: Promise<ReadonlyArray<Seen>> | undefined

  it("a careful caller passes all steps, which make every call of the API", async () => {
    explainFailure(seed, careful)
    await (reference ??= playCarefully())
    // These are no part of the API. The adapters use them, and are tried on all kinds in a test of their own.
    const hidden = ["now", "sleep", "awaitNextTurn", "warn", "delayClose"].map((name) =>
      `kv.Symbol(distkv.surroundings).${name}`
    )
    // Only a store in memory can skip time, so no other could give the same result.
    // The dashboard takes requests, which cannot be copied. It has a test of its own on all kinds.
    assert.deepStrictEqual(careful.listUnusedCalls(), ["kv.dashboard", "kv.advanceTime", ...hidden])
  })

  it("each call has its commits failed in CommitCases.ts, or a reason there why not", async () => {
    await (reference ??= playCarefully())
    assert.deepStrictEqual(listUndecidedCalls(careful.offered), [])
  })

  let careless: Caller | undefined
  const log = (entry: LogEntry): void => careless?.timeline.log(entry)

  forEachKind((store) =>
    it("a careless caller gets the same results", { timeout: 300_000 }, async () => {
      careless = new Caller("careless")
      explainFailure(seed, careless)
      const expected = await (reference ??= playCarefully())
      let index = 0
      for await (const { lines, step } of play(seed, store(), careless)) {
        assert.deepStrictEqual<unknown>(lines, expected[index++]?.lines, step)
      }
    }), { log })
})
