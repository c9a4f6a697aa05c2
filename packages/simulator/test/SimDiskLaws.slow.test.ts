/** Runs the laws of the stores on the simulated disks. */
import type { NodeId } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, type Effect as AnyEffect, Exit } from "effect"
import { type LogStoreHarness, logStoreLaws } from "../src/laws/LogStoreLaws.ts"
import { statePastLaws } from "../src/laws/StatePastLaws.ts"
import { meta } from "../src/laws/StateSamples.ts"
import { laterStateLaws, type StateStoreHarness, stateStoreLaws } from "../src/laws/StateStoreLaws.ts"
import { SimDisk } from "../src/world/SimDisk.ts"
import { SimWorld } from "../src/world/SimWorld.ts"

/** The reason why the check failed; null if it succeeded. */
const flawOf = (world: SimWorld, check: AnyEffect.Effect<void, unknown>): string | null => {
  const exit = world.runEffect(check, 600_000)
  if (exit === undefined) return "it did not end"
  return Exit.isFailure(exit) ? Cause.pretty(exit.cause) : null
}

describe("the simulated log", () => {
  for (const { check, name } of logStoreLaws) {
    it(`holds that ${name}`, () => {
      const world = new SimWorld({ seed: 1 })
      const disk = new SimDisk(world, "n1" as NodeId)
      const harness: LogStoreHarness = {
        open: Effect.sync(() => disk.attach(world.host("n1")).log),
        damage: (index) => Effect.sync(() => disk.flipBit(index, 400)),
        cover: (applied) => Effect.sync(() => (disk.state.meta = meta(0, { applied })))
      }
      assert.isNull(flawOf(world, check(harness)))
    })
  }
})

describe("the simulated state", () => {
  for (const { check, name } of [...stateStoreLaws, ...laterStateLaws, ...statePastLaws]) {
    it(`holds that ${name}`, () => {
      const world = new SimWorld({ seed: 1 })
      const disk = new SimDisk(world, "n1" as NodeId)
      const harness: StateStoreHarness = {
        open: Effect.sync(() => disk.attach(world.host("n1")).state),
        damage: (key) => Effect.sync(() => disk.state.flipRow(key))
      }
      assert.isNull(flawOf(world, check(harness)))
    })
  }
})
