import { DistKv } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Layer, Logger, References, Schema } from "effect"
import { PersistedQueue } from "effect/persistence"
import { DurableDeferred } from "effect/workflow"
import { DistKvPersistedQueue, DistKvRetention } from "../../src/index.ts"
import { begin, Job, keepMs, listRuns, signal, start } from "./SimRetention.ts"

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

  it("refuses times that are no positive durations", () => {
    const cluster = SimCluster.make({ nodes: 1 })
    cluster.start()
    for (const options of [{ keep: 0 }, { keep: Number.NaN }, { keep: 1, interval: Infinity }]) {
      const error = cluster.call("n1", Effect.flip(Effect.scoped(Layer.build(DistKvRetention.layer(options)))))
      assert.match(error.message, /^(keep|interval) must be a positive duration/)
    }
  })
})

describe("retention on a full disk", () => {
  // fails-with: retention-needs-space
  it("starts, and deletes old runs and elements beside a run that must stay", () => {
    const cluster = start({ retention: { clusterPrefix: null, queuePrefix: null } })
    const plans = { finished: ["work"], waiting: ["work", "signal"] }
    for (const id of Object.keys(plans)) cluster.call("n1", begin(id, plans))
    cluster.call(
      "n1",
      PersistedQueue.make({ name: "mail", schema: Schema.String }).pipe(
        Effect.flatMap((queue) => Effect.andThen(queue.offer("", { id: "old" }), queue.take(Effect.succeed))),
        Effect.provide(DistKvPersistedQueue.layer())
      )
    )
    cluster.run(1000)
    cluster.node("n1").disk.spaceLeft = -1
    cluster.crash("n1")
    cluster.restart("n1")
    cluster.run(keepMs)
    assert.strictEqual(cluster.call("n1", DistKv.use((kv) => Effect.flip(kv.set("probe", ""))))._tag, "StorageFull")
    const logged: Array<unknown> = []
    const logger = Logger.layer([Logger.make(({ message }) => logged.push(message))])
    cluster.fork("n1", Layer.launch(Layer.provide(DistKvRetention.layer({ keep: 1, interval: 1000 }), logger)))
    cluster.run(5000)
    assert.deepStrictEqual([cluster.call("n1", listRuns), cluster.call("n1", listElements), logged], [
      ["waiting"],
      [],
      []
    ])
  })
})

describe("the element of a DurableQueue", () => {
  // `DurableQueue.process` would hash this id in a promise, which never settles in a simulation.
  const id = "0123456789abcdef".repeat(2)

  /** Begins a run that waits for its element or a signal, and then for the signal. */
  const offer = (
    retention: Partial<DistKvRetention.Options>,
    { name = "DurableQueue/mail", prefix = "queue/" } = {}
  ) => {
    const cluster = start({ retention })
    const deferred = DurableDeferred.make(`${name}/${id}`)
    const token = DurableDeferred.tokenFromExecutionId(deferred, { workflow: Job, executionId: "job" })
    const withQueues = Effect.provide(DistKvPersistedQueue.layer({ prefix }))
    const queue = PersistedQueue.make({ name, schema: Schema.String, maxAttempts: 1 })
    cluster.call("n1", withQueues(Effect.flatMap(queue, (made) => made.offer("", { id }))))
    cluster.call("n1", begin("job", { job: [`race ${deferred.name}`, "signal"] }))
    cluster.run(1000)
    return {
      work: ({ answers = true, fails = false } = {}) => {
        const answer = answers ? DurableDeferred.succeed(deferred, { token, value: undefined }) : Effect.void
        const handle = () => Effect.andThen(answer, fails ? Effect.fail("failed") : Effect.void)
        cluster.call("n1", withQueues(Effect.flatMap(queue, (made) => Effect.exit(made.take(handle)))))
      },
      cleanUp: () => {
        const times = { timeToLive: Duration.zero, failedTimeToLive: Duration.zero }
        cluster.call("n1", withQueues(PersistedQueue.PersistedQueueStore.use((store) => store.cleanup(times))))
      },
      finish: () => cluster.call("n1", signal("job")),
      /** Lets `keep` pass. Then the run and both keys of its element must be there, or none of them. */
      wait: (): string => {
        cluster.run(keepMs + 10_000)
        const { entries } = cluster.call("n1", DistKv.use((kv) => kv.list({ prefix })))
        const found = [cluster.call("n1", listRuns).length, entries.filter(({ key }) => key.endsWith(id)).length]
        return { "1,2": "kept", "0,0": "deleted" }[found.join()] ?? `${found[0]} runs with ${found[1]} keys`
      }
    }
  }

  // fails-with: retention-forgets-elements-of-running-workflows, retention-leaves-elements-of-deleted-workflows
  it("lives exactly as long as its run, whichever part of retention is switched off", () => {
    const cases = [
      [{}, {}, "deleted"],
      [{}, { name: `DurableQueue/${"long".repeat(100)}` }, "deleted"],
      [{ clusterPrefix: null }, {}, "kept"],
      [{ queuePrefix: null }, {}, "deleted"],
      [{ queuePrefix: null }, { prefix: "elsewhere/" }, "kept"]
    ] as const
    for (const [retention, queue, end] of cases) {
      const run = offer(retention, queue)
      run.work()
      run.cleanUp()
      assert.strictEqual(run.wait(), "kept")
      run.finish()
      assert.strictEqual(run.wait(), end)
    }
  })

  // fails-with: retention-leaves-failed-elements
  it("keeps its run while it waits, and goes with it once its failure is old", () => {
    for (const answers of [false, true]) {
      const run = offer({ keepFailedElements: 2 * keepMs })
      run.finish()
      assert.strictEqual(run.wait(), "kept")
      run.work({ answers, fails: true })
      assert.strictEqual(run.wait(), "kept")
      assert.strictEqual(run.wait(), "deleted")
    }
  })
})
