/** Which txns of a queue a nearly full store takes for new jobs. */
import { tagOf } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { CronJob } from "../../src/cron/CronJob.ts"
import { Shop } from "./Shop.ts"

/** A store with three jobs, in which another key has taken all but a twentieth of the quota. */
const fillNearly = (): Shop => {
  const shop = new Shop({ backoff: 10 }, { nodes: 1 })
  shop.cluster.node("n1").disk.volume.size = { bytes: 2 ** 30, reserveBytes: 2 ** 24, quotaBytes: 1_000_000 }
  shop.kill("n1")
  shop.add(3)
  shop.call((_, kv) => kv.set("large", "x".repeat(950_000)))
  shop.cluster.run(3000)
  return shop
}

it("refuses a job with any options, and beside an idle worker", () => {
  const shop = fillNearly()
  shop.work("n1", () => Effect.void)
  shop.drain()
  for (const options of [{}, { id: "a/b" }, { delay: 5000 }, { priority: 1 }] as const) {
    assert.strictEqual(tagOf(shop.cluster.exit("n1", shop.use((queue) => queue.add(9, options)))), "StorageFull")
  }
})

it("drains jobs that fail once, and then commit another job", () => {
  const shop = fillNearly()
  const next = [0, 1, 2].map((n) => shop.call((queue) => queue.ops(n), "next"))
  shop.work("n1", (job) => job.attempt === 1 ? Effect.fail("no") : Effect.sync(() => job.commit(...next[job.data]!)))
  assert.deepStrictEqual([shop.drain(), shop.list("queue/next/ready/").length], [[0, 1, 2], 3])
})

it("runs a schedule", () => {
  const { cluster } = fillNearly()
  let runs = 0
  const schedule = CronJob.start("report", "* * * * * *", () => Effect.sync(() => runs++))
  cluster.fork("n1", Effect.scoped(Effect.andThen(schedule, Effect.never)))
  cluster.run(5000)
  assert.isAtLeast(runs, 3)
})
