import { DistKv } from "@distkv/core"
import { SimCluster } from "@distkv/core/testing"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, References, Schema } from "effect"
import { PersistedQueue } from "effect/persistence"
import { DurableDeferred } from "effect/workflow"
import { DistKvPersistedQueue, DistKvRetention } from "../../src/index.ts"
import { begin, Job, keepMs, signal, start } from "./SimRetention.ts"

const listElements = DistKv.use((kv) =>
  Effect.map(
    kv.list({ prefix: "queue/" }),
    ({ entries }) => entries.flatMap(({ key }) => /\/element\/(.*)/.exec(key)?.[1] ?? [])
  )
)

const quiet = Layer.succeed(References.MinimumLogLevel, "None")

describe("retention of queue elements", () => {
  it("deletes completed and failed elements after their times, and no others", () => {
    const retention = DistKvRetention.layer({ keep: "5s", keepFailedElements: "10s", interval: "1s" })
    const app = Layer.merge(DistKvPersistedQueue.layer(), retention).pipe(Layer.provideMerge(quiet))
    const cluster = SimCluster.make({ nodes: 1, app })
    cluster.start()
    cluster.run(1000)
    cluster.call(
      "n1",
      Effect.gen(function*() {
        const queue = yield* PersistedQueue.make({ name: "mail", schema: Schema.String, maxAttempts: 1 })
        for (const id of ["completed", "failed", "waiting"]) yield* queue.offer(id, { id })
        yield* queue.take(Effect.succeed)
        yield* Effect.flip(queue.take(Effect.fail))
      })
    )
    for (const expected of [["completed", "failed", "waiting"], ["failed", "waiting"], ["waiting"]]) {
      cluster.run(4000)
      assert.deepStrictEqual(cluster.call("n1", listElements), expected)
    }
  })

  // fails-with: retention-forgets-elements-of-running-workflows, retention-leaves-elements-of-deleted-workflows
  it("keeps the element of a DurableQueue exactly as long as its run", () => {
    const cluster = start()
    cluster.call("n1", begin("job", { job: ["signal"] }))
    // `DurableQueue.process` would hash this id in a promise, which never settles in a simulation.
    const deferred = DurableDeferred.make("DurableQueue/mail/id")
    const token = DurableDeferred.tokenFromExecutionId(deferred, { workflow: Job, executionId: "job" })
    cluster.call(
      "n1",
      Effect.gen(function*() {
        const queue = yield* PersistedQueue.make({ name: "DurableQueue/mail", schema: Schema.String })
        yield* queue.offer("", { id: "id" })
        yield* queue.take(() => DurableDeferred.succeed(deferred, { token, value: undefined }))
      }).pipe(Effect.provide(DistKvPersistedQueue.layer()))
    )
    cluster.run(keepMs + 10_000)
    assert.deepStrictEqual(cluster.call("n1", listElements), ["id"])
    cluster.call("n1", signal("job"))
    cluster.run(keepMs + 10_000)
    assert.lengthOf(cluster.call("n1", DistKv.use((kv) => kv.list({ prefix: "queue/D" }))).entries, 0)
  })

  it("refuses times that are no positive durations", () => {
    const cluster = SimCluster.make({ nodes: 1 })
    cluster.start()
    for (const options of [{ keep: 0 }, { keep: Number.NaN }, { keep: 1, interval: Infinity }]) {
      const error = cluster.call("n1", Effect.flip(Effect.scoped(Layer.build(DistKvRetention.layer(options)))))
      assert.match(error.message, /^(keep|interval) must be a positive duration/)
    }
  })
})
