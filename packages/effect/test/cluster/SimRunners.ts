/** Effect's cluster on simulated nodes, with a singleton, a cron job and a workflow that sleeps and compensates. */
import { DistKv, type Guards, Op } from "@distkv/core"
import { Context, Cron, Effect, Layer, Option, References, Schema } from "effect"
import {
  ClusterCron,
  ClusterSchema,
  RunnerAddress,
  RunnerHealth,
  Runners,
  Sharding,
  ShardingConfig,
  Singleton
} from "effect/cluster"
import { Activity, DurableClock, Workflow } from "effect/workflow"
import { DistKvCluster } from "../../src/index.ts"

export const Trip = Workflow.make("Trip", {
  payload: { id: Schema.String, sleepMs: Schema.Int, workMs: Schema.Int },
  error: Schema.Literal("cancelled"),
  idempotencyKey: ({ id }) => id
})

/** Trips with an odd number fail at the end. */
export const isCancelled = (id: string): boolean => Number(id) % 2 === 1

export interface Hooks {
  /** Called when an activity, the cron job or the singleton runs, and when the singleton stops. */
  readonly ran?: (what: string, node: string) => void
  /** Runs after each commit that changes a request, before its caller learns of it. */
  readonly committed?: Effect.Effect<void>
  /** The guards of an activity's transaction. */
  readonly guards?: (name: string) => Guards
}

/** How often the write of each of a trip's activities took effect. */
export const writesOf = (id: string) =>
  DistKv.use((kv) =>
    Effect.map(
      kv.getMany(["book", "check", "cancel"].map((name) => `trip/${id}/${name}`)),
      ({ entries }) => entries.map((entry) => entry?.version ?? 0)
    )
  )

const application = (ran: (what: string) => Effect.Effect<void>, guards: Hooks["guards"]) => {
  const step = (id: string, name: string) =>
    Activity.make({
      name,
      annotations: Context.make(ClusterSchema.WithTransaction, true),
      execute: Effect.andThen(ran(name), () =>
        DistKvCluster.addToTransaction({ if: guards?.(name), then: [Op.set(`trip/${id}/${name}`, "")] }))
    })
  return Layer.mergeAll(
    Singleton.make("singleton", Effect.acquireRelease(ran("singleton starts"), () => ran("singleton stops"))),
    ClusterCron.make({
      name: "cron",
      cron: Cron.parseUnsafe("*/10 * * * * *", "UTC"),
      execute: ClusterCron.CurrentScheduledTime.use((time) => ran(`cron ${time.epochMilliseconds}`))
    }),
    Trip.toLayer(Effect.fnUntraced(function*({ id, sleepMs, workMs }) {
      yield* Workflow.withCompensation(step(id, "book"), () => Effect.andThen(ran("compensation"), step(id, "cancel")))
      yield* DurableClock.sleep({ name: "wait", duration: sleepMs, inMemoryThreshold: 0 })
      yield* Effect.sleep(workMs)
      yield* step(id, "check")
      if (isCancelled(id)) return yield* Effect.fail("cancelled" as const)
    }))
  )
}

/** The runners have no connections to each other, so every message goes through the store. */
export const runner = ({ committed = Effect.void, guards, ran }: Hooks = {}) =>
  Layer.unwrap(Effect.gen(function*() {
    const kv = yield* DistKv
    const { nodeId } = yield* kv.status
    const observed = DistKv.of({
      ...kv,
      txn: (txn, options) =>
        txn.then?.some((op) => "set" in op && op.set.key.endsWith("/state"))
          ? Effect.tap(kv.txn(txn, options), committed)
          : kv.txn(txn, options)
    })
    const config = ShardingConfig.layer({
      runnerAddress: Option.some(RunnerAddress.make(nodeId, 1)),
      shardsPerGroup: 6,
      shardLockExpiration: "3 seconds",
      refreshAssignmentsInterval: "1 second"
    })
    return application((what) => Effect.sync(() => ran?.(what, nodeId)), guards).pipe(
      Layer.provideMerge(DistKvCluster.layerWorkflows()),
      Layer.provide(Sharding.layer),
      Layer.provide([Runners.layerNoop, RunnerHealth.layerNoop]),
      Layer.provide(DistKvCluster.layer()),
      Layer.provide([config, Layer.succeed(DistKv, observed), Layer.succeed(References.MinimumLogLevel, "None")])
    )
  }))
