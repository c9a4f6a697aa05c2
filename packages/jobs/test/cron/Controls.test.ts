import { InvalidRequest } from "@distkv/core"
import { Effect, Scope } from "effect"
import { assert, describe, it } from "vitest"
import { checkSchedule } from "../../src/cron/Options.ts"
import { startSchedule } from "../../src/cron/Start.ts"
import { startWorld } from "./World.ts"

const every10s = "*/10 * * * * *"

describe("the controls of a schedule", () => {
  it("pause it in all replicas and later declarations, and make up for nothing", () => {
    const { call, cluster, declare, listKeys, logs, runs, runUntil, schedules } = startWorld(3)
    for (const id of cluster.ids) declare(id, every10s)
    runUntil(15)
    call(() => schedules[0]!.pause)
    declare("n2", every10s)
    runUntil(35)
    assert.isFalse(call(() => schedules[0]!.runNow))
    assert.deepStrictEqual(listKeys("queue/"), ["queue/cron%2Ftick/paused"])
    // This is how the queue resumes.
    call((kv) => kv.delete("queue/cron%2Ftick/paused"))
    runUntil(45)
    assert.deepStrictEqual([runs, logs], [[10, 40], []])
  })

  // fails-with: cron-makes-up-for-a-pause, cron-resumes-over-an-outage
  it("make up for a time without processes only if it was no pause", () => {
    for (const isPaused of [true, false]) {
      const { call, declare, runs, runUntil, schedules } = startWorld()
      declare("n1", every10s)()
      if (isPaused) call(() => schedules[0]!.pause)
      runUntil(25)
      call(() => schedules[0]!.resume)
      declare("n1", every10s)
      runUntil(35)
      assert.deepStrictEqual(runs, isPaused ? [30] : [20, 30])
    }
  })

  // fails-with: cron-piles-up-jobs
  it("run it now, unless a job is unfinished, and leave its instants as they are", () => {
    const { call, declare, runs, runUntil, schedules } = startWorld()
    declare("n1", every10s, {}, () => Effect.sleep("2 seconds"))
    runUntil(5)
    assert.deepStrictEqual(call(() => Effect.replicateEffect(schedules[0]!.runNow, 2)), [true, false])
    runUntil(15)
    assert.deepStrictEqual(runs, [5.001, 10])
  })

  // fails-with: cron-ticks-while-it-drains
  it("add no jobs while its process drains", () => {
    const { call, listKeys, runUntil } = startWorld()
    const terms = checkSchedule("tick", every10s)
    if (terms instanceof InvalidRequest) throw terms
    const seconds: Array<number> = []
    const note = ({ data }: { readonly data: number }) => Effect.sync(() => seconds.push(data % 60_000 / 1000))
    const worker = call((kv) => Scope.provide(startSchedule(kv, terms, note), Scope.makeUnsafe()))
    runUntil(15)
    call(() => worker.drain)
    runUntil(35)
    assert.isEmpty(listKeys("queue/"))
    call(() => worker.resume)
    runUntil(45)
    assert.deepStrictEqual(seconds, [10, 30, 40])
  })
})
