/** Fibers of a node that wake each other share a turn of the event loop, and still leave the host its turns. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Queue } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import { DistKvLayer } from "../../src/DistKvLayer.ts"
import { Wakeups } from "../../src/node/Wakeups.ts"

/** An event loop whose turns the test runs. */
const makeLoop = () => {
  const waiting: Array<() => void> = []
  const wakeups = new Wakeups({ scheduleTask: (task) => void waiting.push(task), flush: () => {} })
  return { waiting, wakeups, runTurn: () => waiting.splice(0).forEach((task) => task()) }
}

describe("wake-ups", () => {
  it("run a task and the one that it wakes in one turn, and the next in another", () => {
    const { runTurn, waiting, wakeups } = makeLoop()
    let runs = 0
    const again = (): void => void (++runs < 5 && wakeups.scheduleTask(again))
    wakeups.scheduleTask(again)
    const runsByTurn = [runs]
    while (waiting.length > 0) runsByTurn.push((runTurn(), runs))
    assert.deepStrictEqual(runsByTurn, [0, 2, 4, 5])
  })

  it("give the taker of an inbox all messages that arrive together", () => {
    const { runTurn, wakeups } = makeLoop()
    const inbox = Effect.runSync(wakeups.dispatchQueues(Queue.unbounded<number>()))
    const batches: Array<number> = []
    const taker = Effect.runFork(
      Effect.forever(Effect.map(Queue.takeAll(inbox), ({ length }) => batches.push(length)), { disableYield: true })
    )
    for (const count of [3, 1]) {
      for (let i = 0; i < count; i++) Queue.offerUnsafe(inbox, i)
      runTurn()
    }
    taker.interruptUnsafe()
    assert.deepStrictEqual(batches, [3, 1])
  })
})

describe("a node whose callers write without a pause", () => {
  const writes = 200

  it.live("gives the host one turn of the event loop for each commit", () =>
    Effect.gen(function*() {
      const kv = yield* DistKv
      yield* kv.set("first", "")
      let turns = 0
      const count = (): void => {
        turns++
        next = setImmediate(count)
      }
      let next = setImmediate(count)
      const write = Effect.forEach(Array.from({ length: writes }), () => kv.set("key", "value"))
      yield* Effect.ensuring(Effect.all([write, write], { concurrency: 2 }), Effect.sync(() => clearImmediate(next)))
      assert.isAtLeast(turns, writes)
      assert.isBelow(turns, 1.5 * writes)
    }).pipe(Effect.provide(DistKvLayer.memory)))
})
