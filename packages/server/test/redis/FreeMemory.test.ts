import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { trimOnGrowth } from "../../src/redis/FreeMemory.ts"

const MiB = 1024 * 1024

it.effect("memory is given back after growth, sooner in a full container, and never while its use stays", () =>
  Effect.gen(function*() {
    let [usedMiB, trims] = [100, 0]
    yield* Effect.forkChild(trimOnGrowth(512 * MiB, () => usedMiB * MiB, Effect.sync(() => void trims++)))
    const counts: Array<number> = []
    for (usedMiB of [100, 150, 170, 400, 400, 405, 415, 100, 170]) {
      yield* TestClock.adjust("10 seconds")
      counts.push(trims)
    }
    assert.deepStrictEqual(counts, [0, 0, 1, 2, 2, 2, 3, 3, 4])
  }))
