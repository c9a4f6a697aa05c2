import { DistKv } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Logger, Schema, Scope } from "effect"
import { RunnerHealth, Runners, Sharding, ShardingConfig } from "effect/cluster"
import { Activity, Workflow } from "effect/workflow"
import { WorkflowEngine } from "effect/workflow/WorkflowEngine"
import { DistKvCluster } from "../../src/index.ts"

const Work = Workflow.make("Work", { payload: { workMs: Schema.Int }, idempotencyKey: String })

/** A runner with Effect's default times on the node n1, with an activity under way for each of `workMs`. */
const start = (workMs: ReadonlyArray<number>) => {
  const cluster = SimCluster.make({})
  cluster.start()
  cluster.run(3000)
  const lines: Array<string> = []
  const logger = Logger.layer([Logger.make(({ message }) => lines.push(String(message)))])
  const scope = Scope.makeUnsafe()
  const runner = Work.toLayer(({ workMs }) => Activity.make({ name: "work", execute: Effect.sleep(workMs) })).pipe(
    Layer.provideMerge(DistKvCluster.layerWorkflows()),
    Layer.provide(Sharding.layer),
    Layer.provide([Runners.layerNoop, RunnerHealth.layerNoop]),
    Layer.provide(DistKvCluster.layer()),
    Layer.provide(ShardingConfig.layer({ shardsPerGroup: 4 })),
    Layer.provide(logger)
  )
  const engine = Context.get(cluster.call("n1", Layer.buildWithScope(runner, scope)), WorkflowEngine)
  for (const ms of workMs) {
    cluster.call("n1", engine.execute(Work, { executionId: String(ms), payload: { workMs: ms }, discard: true }))
  }
  cluster.run(1000)
  const measureStop = (): number => {
    const began = cluster.now
    const stopping = cluster.fork("n1", Effect.provide(Scope.close(scope, Exit.void), logger))
    cluster.until("the stop", () => stopping.pollUnsafe() !== undefined, 120_000)
    return cluster.now - began
  }
  return { cluster, lines, measureStop }
}

describe("a runner with the default times", () => {
  it.each([
    { workMs: [], outageMs: 0, limitMs: 5000 },
    { workMs: [], outageMs: 22_000, limitMs: 15_000 },
    { workMs: [1500, 3000], outageMs: 1500, limitMs: 20_000 },
    { workMs: [3000, 9000, 600_000], outageMs: 0, limitMs: 26_000 }
  ])("stops in time without a quorum (work: $workMs, after $outageMs ms)", ({ limitMs, outageMs, workMs }) => {
    const { cluster, lines, measureStop } = start(workMs)
    cluster.crash("n2")
    cluster.crash("n3")
    cluster.run(outageMs)
    assert.isBelow(measureStop(), limitMs)
    assert.match(lines.join(), /Could not unregister/)
  })

  it("saves the result of running work when it stops with a quorum, and leaves no lock", () => {
    const { cluster, measureStop } = start([5000])
    assert.isBelow(measureStop(), 6000)
    const count = (prefix: string) => cluster.call("n2", DistKv.use((kv) => kv.list({ prefix }))).entries.length
    assert.deepStrictEqual([count("cluster/lock/"), count("cluster/runner/")], [0, 0])
    assert.isAbove(count("cluster/done/"), 0)
  })
})
