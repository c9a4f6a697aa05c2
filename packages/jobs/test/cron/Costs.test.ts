import { DistKv } from "@distkv/core"
import { denyRange } from "@distkv/core/internal"
import { Effect, Schema, Scope, Stream } from "effect"
import { assert, describe, it } from "vitest"
import { CronJob } from "../../src/cron/CronJob.ts"
import { JobQueue } from "../../src/JobQueue.ts"
import { startWorld } from "./World.ts"

const every10s = "*/10 * * * * *"
const yearly = "0 0 1 7 *"

describe("the costs of schedules", () => {
  // fails-with: cron-races-for-instants
  it("are as many log entries for an instant with twelve processes as with one", () => {
    const [one, twelve] = [1, 12].map((processes) => {
      const { call, declare, runs, runUntil, wrapStore } = startWorld()
      for (let i = 0; i < processes; i++) {
        wrapStore((kv) => ({ ...kv }))
        declare("n1", every10s, { leaseTtl: "1h" })
      }
      const [before, after] = [15, 55].map((time) => {
        runUntil(time)
        return call((kv) => kv.status).commit
      })
      assert.deepStrictEqual(runs, [10, 20, 30, 40, 50])
      return after! - before!
    })
    assert.isAtMost(twelve!, one!)
  })

  // fails-with: cron-waits-for-the-dead
  it("are a short delay of one instant when the seven newest declarers have died", () => {
    const { cluster, declare, runUntil } = startWorld(3)
    const [living, dying] = cluster.ids.filter((id) => id !== cluster.call(id, DistKv.use((kv) => kv.status)).leader)
    const starts: Array<number> = []
    declare(living!, every10s, {}, () => Effect.sync(() => starts.push(cluster.now)))
    for (let i = 0; i < 7; i++) declare(dying!, every10s, { leaseTtl: "1h" })
    cluster.crash(dying!)
    runUntil(25)
    assert.isBelow(starts[0]!, 12_000)
    assert.isBelow(starts[1]!, 20_300)
  })

  // fails-with: cron-polls
  it("are one lease with ten queues, two watches, and no calls while they are idle", () => {
    const { call, runUntil } = startWorld()
    const watched: Array<string> = []
    let calls = 0
    const count = Effect.sync(() => calls++)
    const counting = call((kv) =>
      Effect.succeed(DistKv.of({
        ...kv,
        txn: (txn, options) => Effect.andThen(count, kv.txn(txn, options)),
        list: (options) => Effect.andThen(count, kv.list(options)),
        getMany: (keys, options) => Effect.andThen(count, kv.getMany(keys, options)),
        watch: (range, options) => {
          watched.push(range.prefix ?? "a range")
          return kv.watch(range, options)
        }
      }))
    )
    const startTen = (start: (name: string) => Effect.Effect<unknown, unknown, DistKv | Scope.Scope>) =>
      call(() =>
        Effect.forEach("abcdefghij", start).pipe(
          Effect.provideService(DistKv, counting),
          Scope.provide(Scope.makeUnsafe())
        )
      )
    startTen((name) => CronJob.start(name, yearly, () => Effect.void, { keepFailed: "1m" }))
    runUntil(10)
    calls = 0
    runUntil(200)
    assert.deepStrictEqual([calls, watched.toSorted()], [0, ["cron/", "queue/cron%2F"]])
    startTen(Effect.fnUntraced(function*(name) {
      const queue = yield* JobQueue.make(name, Schema.String)
      yield* queue.work(() => Effect.never)
      yield* queue.add("")
    }))
    runUntil(205)
    assert.lengthOf(call((kv) => kv.leases.list()), 1)
  })

  // fails-with: cron-needs-all-records
  it("are a watch for each if the credential reaches no other records", () => {
    const { declare, logs, runs, runUntil, wrapStore } = startWorld()
    const rights = { name: "narrow", role: "write", prefixes: ["cron/tick", "queue/cron%2Ftick/"] } as const
    wrapStore((kv) => ({
      ...kv,
      watch: (range, options) => {
        const denial = denyRange(rights, range)
        return denial === null ? kv.watch(range, options) : Stream.fail(denial)
      }
    }))
    declare("n1", every10s)
    const stop = declare("n1", yearly)
    runUntil(15)
    stop()
    runUntil(21)
    assert.deepStrictEqual([runs, logs], [[20], []])
  })
})
