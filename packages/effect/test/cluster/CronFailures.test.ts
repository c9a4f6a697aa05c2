import { DistKv } from "@distkv/core"
import { listFailed, listQueues, openQueue } from "@distkv/jobs/internal/reports"
import { Effect } from "effect"
import { expect, it } from "vitest"
import { start } from "./SimRetention.ts"

it("a ClusterCron with recordCronFailures shows its latest failure until a run succeeds", () => {
  let isBroken = true
  const cluster = start({
    recordsFailures: true,
    cron: (time) => {
      if (isBroken) throw new Error(`broken at ${time % 60_000}`)
    }
  })
  const query = { limit: 10, textLength: 100 }
  cluster.run(17_000 - cluster.now)
  const read = DistKv.use((kv) =>
    Effect.all([listQueues(kv, "queue/", query), listFailed(openQueue(kv, "queue/", "ClusterCron/tick"), query)])
  )
  expect(cluster.call("n1", read)).toMatchObject([
    { items: [{ name: "ClusterCron/tick", failed: 1 }] },
    { items: [{ id: "2026-01-01T00:00:15.000Z", cause: expect.stringContaining("broken at 15000") }] }
  ])
  isBroken = false
  cluster.run(5000)
  expect(cluster.call("n1", read)).toMatchObject([{ items: [] }, { items: [] }])
})
