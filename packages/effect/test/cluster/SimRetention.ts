/** Workflows of all shapes on simulated runners that delete old runs, and a judge of each deletion. */
import { DistKv, Op } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { assert } from "@effect/vitest"
import { Context, Cron, Effect, Layer, Option, References, Schedule, Schema, Stream } from "effect"
import {
  ClusterCron,
  ClusterSchema,
  RunnerAddress,
  RunnerHealth,
  Runners,
  Sharding,
  ShardingConfig
} from "effect/cluster"
import { Activity, DurableClock, DurableDeferred, Workflow } from "effect/workflow"
import { WorkflowEngine } from "effect/workflow/WorkflowEngine"
import { DistKvCluster, DistKvRetention } from "../../src/index.ts"

/** A step is `work`, `fail`, `signal`, `race DEFERRED`, `sleep MS`, `busy MS`, `timer MS`, `call ID` or `spawn ID`. */
export type Plans = Record<string, ReadonlyArray<string>>

export const Job = Workflow.make("Job", {
  payload: { plans: Schema.Record(Schema.String, Schema.Array(Schema.String)) },
  error: Schema.Literal("failed"),
  idempotencyKey: () => ""
})

const Signal = DurableDeferred.make("signal")

export const keepMs = 30_000

/** `Job.execute` would hash its id in a promise, which never settles in a simulation. */
const execute = (executionId: string, plans: Plans, discard: boolean) =>
  WorkflowEngine.use((engine) => engine.execute(Job, { executionId, payload: { plans }, discard, detached: discard }))

export const begin = (id: string, plans: Plans) => Effect.asVoid(execute(id, plans, true))

export const signal = (executionId: string) =>
  DurableDeferred.succeed(Signal, {
    token: DurableDeferred.tokenFromExecutionId(Signal, { workflow: Job, executionId }),
    value: undefined
  })

const runStep = (id: string, plans: Plans, step: string, index: number) => {
  const [kind, argument = ""] = step.split(" ")
  const clock = { name: String(index), duration: Number(argument), inMemoryThreshold: 0 }
  switch (kind) {
    case "work":
      return Activity.make({
        name: String(index),
        annotations: Context.make(ClusterSchema.WithTransaction, true),
        execute: DistKvCluster.addToTransaction({ then: [Op.set(`job/${id}/${index}`, "")] })
      })
    case "fail":
      return Effect.fail("failed" as const)
    case "signal":
      return DurableDeferred.await(Signal)
    case "race":
      return DurableDeferred.raceAll({
        name: String(index),
        success: Schema.Void,
        error: Schema.Never,
        effects: [DurableDeferred.await(DurableDeferred.make(argument)), DurableDeferred.await(Signal)]
      })
    case "sleep":
      return DurableClock.sleep(clock)
    case "busy":
      return Effect.sleep(clock.duration)
    case "timer":
      return WorkflowEngine.use((engine) =>
        engine.scheduleClock(Job, { executionId: id, clock: DurableClock.make(clock) })
      )
    default:
      return Effect.asVoid(execute(argument, plans, kind === "spawn"))
  }
}

const JobLive = Job.toLayer(Effect.fnUntraced(function*({ plans }, id) {
  for (const [index, step] of plans[id]!.entries()) yield* runStep(id, plans, step, index)
}))

/** How often each `work` of a job took effect. */
export const countWrites = (id: string) =>
  DistKv.use((kv) => Effect.map(kv.list({ prefix: `job/${id}/` }), ({ entries }) => entries.map((one) => one.version)))

/** The keys of requests and notes. */
export const listStored = DistKv.use((kv) =>
  kv.entries({ prefix: "cluster/", keysOnly: true }).pipe(
    Stream.map(({ key }) => key.slice("cluster/".length)),
    Stream.filter((key) => !/^(runner\/|machine\/|lock\/|last-machine|todo\.mark|retention\/owner)/.test(key)),
    Stream.runCollect
  )
)

export const listRuns = Effect.map(
  listStored,
  (keys) => keys.flatMap((key) => /^primary\/Workflow%2FJob%2F(.*)%2Frun%2F$/.exec(key)?.[1] ?? [])
)

export const awaitEmpty = Effect.repeat(listStored, {
  until: (keys) => keys.length === 0,
  schedule: Schedule.spaced(1000)
})

export interface Hooks {
  /** Replaces the store that retention uses. */
  readonly wrap?: ((kv: DistKv["Service"], node: string) => DistKv["Service"]) | undefined
  /** Replaces the store that the runner uses. */
  readonly wrapRunner?: ((kv: DistKv["Service"]) => DistKv["Service"]) | undefined
  readonly retention?: Partial<DistKvRetention.Options>
  /** Adds a cron job, which calls this. */
  readonly cron?: (time: number) => void
  readonly recordsFailures?: boolean
}

export const runner = ({ cron, recordsFailures, retention, wrap = (kv) => kv, wrapRunner = (kv) => kv }: Hooks = {}) =>
  Layer.unwrap(Effect.gen(function*() {
    const kv = yield* DistKv
    const { nodeId } = yield* kv.status
    const config = ShardingConfig.layer({
      runnerAddress: Option.some(RunnerAddress.make(nodeId, 1)),
      shardsPerGroup: 3,
      shardLockExpiration: "6 seconds",
      refreshAssignmentsInterval: "2 seconds"
    })
    const Retention = DistKvRetention.layer({ keep: 1, interval: 3000, ...retention })
    const Tick = cron === undefined ? Layer.empty : ClusterCron.make({
      name: "tick",
      cron: Cron.parseUnsafe("*/5 * * * * *", "UTC"),
      execute: ClusterCron.CurrentScheduledTime.useSync((time) => cron(time.epochMilliseconds)).pipe(
        (body) => recordsFailures ? DistKvCluster.recordCronFailures("tick")(body) : body
      )
    })
    return Layer.mergeAll(JobLive, Tick, Layer.provide(Retention, Layer.succeed(DistKv, wrap(kv, nodeId)))).pipe(
      Layer.provideMerge(DistKvCluster.layerWorkflows()),
      Layer.provide(Sharding.layer),
      Layer.provide([Runners.layerNoop, RunnerHealth.layerNoop]),
      Layer.provide(DistKvCluster.layer()),
      Layer.provide([config, Layer.succeed(DistKv, wrapRunner(kv)), Layer.succeed(References.MinimumLogLevel, "None")])
    )
  }))

export const start = (hooks: Hooks = {}, nodes = 1) => {
  const cluster = SimCluster.make({ nodes, app: runner(hooks), settings: { electionTimeout: 1000, heartbeat: 300 } })
  cluster.start()
  cluster.run(3000)
  return cluster
}

/**
 * Reads the whole history, and fails if a request was deleted while its job, or a job that it calls or that calls it,
 * existed without a result. It knows the records, and uses nothing of retention.
 */
export const judgeHistory = Effect.fnUntraced(function*(plans: Plans) {
  const kv = yield* DistKv
  const { revision } = yield* kv.list({ limit: 1 })
  const requests = new Map<string, { readonly job: string; readonly isRun: boolean }>()
  const unfinished = new Set<string>()
  const calls = (parent: string, child: string) => plans[parent]!.some((step) => step.split(" ")[1] === child)
  const judge = ({ key, value }: { readonly key: string; readonly value?: Uint8Array }) => {
    const [, folder, id = "", kind] = key.split("/")
    if (folder !== "message") return
    const record = value === undefined ? null : JSON.parse(new TextDecoder().decode(value))
    if (kind === "request" && record !== null) {
      const { entityId, entityType } = record.address
      requests.set(id, { job: entityId, isRun: entityType === "Workflow/Job" && record.tag === "run" })
      if (requests.get(id)!.isRun) unfinished.add(entityId)
    }
    const { isRun, job = "" } = requests.get(id) ?? {}
    if (kind === "reply" && isRun === true && record?.exit.value?._tag === "Complete") unfinished.delete(job)
    if (kind !== "request" || record !== null) return
    for (const other of unfinished) {
      assert.isFalse(other === job || calls(other, job) || calls(job, other), `${job} deleted while ${other} runs`)
    }
  }
  yield* kv.watch({ all: true }, { sinceRevision: 1 }).pipe(
    Stream.runForEachWhile((message) =>
      Effect.sync(() => {
        if (message._tag !== "Changes") return true
        for (const event of message.events) judge(event._tag === "Put" ? event.entry : event)
        return message.revision < revision
      })
    )
  )
})
