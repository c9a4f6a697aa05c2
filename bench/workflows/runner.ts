/** A process with one load of the section `workflows`, on an embedded node or on PostgreSQL. */
import { DistKvLayer } from "@distkv/core"
import { DistKvCluster, DistKvMessageStorage, DistKvPersistedQueue } from "@distkv/effect"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { Keys, SshTransport } from "@distkv/transport-ssh"
import * as NodeCrypto from "@effect/platform-node/NodeCrypto"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { PgClient } from "@effect/sql-pg"
import { Cause, Effect, Layer, Queue, Redacted, References, type Scope } from "effect"
import {
  ClusterWorkflowEngine,
  RunnerHealth,
  Runners,
  Sharding,
  ShardingConfig,
  SqlMessageStorage,
  SqlRunnerStorage
} from "effect/cluster"
import { PersistedQueue } from "effect/persistence"
import type { ServiceReply, ServiceRequest } from "../clusters/Protocol.ts"
import { type Load, makeBacklogLoad, makeQueueLoad, makeWorkflowLoad, orderLayer } from "./Loads.ts"
import type { Login } from "./Postgres.ts"

export type Job =
  | { readonly load: "workflows" | "queue"; readonly store: { readonly directory: string } | Login }
  | {
    readonly load: "backlog"
    readonly store: { readonly directory: string }
    readonly waiting: number
    readonly areDue: boolean
  }

const embed = (directory: string) =>
  Layer.unwrap(Effect.as(
    Keys.init(directory),
    Layer.provide(DistKvLayer({ nodeId: "n1", start: "bootstrap" }), [
      LmdbStorage.layer({ directory }),
      SshTransport.layer({ dataDir: directory })
    ])
  ))

const connect = ({ password, port }: Login) =>
  PgClient.layer({
    host: "127.0.0.1",
    port,
    username: "postgres",
    database: "postgres",
    password: Redacted.make(password)
  })

const sharding = Layer.provide(Sharding.layer, [Runners.layerNoop, RunnerHealth.layerNoop])

const makeEngine = (store: Job["store"]) =>
  "directory" in store
    ? DistKvCluster.layerWorkflows().pipe(
      Layer.provide(sharding),
      Layer.provide(DistKvCluster.layer()),
      Layer.provide([embed(store.directory), ShardingConfig.layerDefaults]),
      Layer.orDie
    )
    : ClusterWorkflowEngine.layer.pipe(
      Layer.provide(sharding),
      Layer.provide([SqlMessageStorage.layer, SqlRunnerStorage.layer]),
      Layer.provide([connect(store), NodeCrypto.layer, ShardingConfig.layerDefaults]),
      Layer.orDie
    )

const makeQueues = (store: Job["store"]) =>
  "directory" in store
    ? Layer.orDie(Layer.provide(DistKvPersistedQueue.layer(), embed(store.directory)))
    : PersistedQueue.layer.pipe(
      Layer.provide(PersistedQueue.layerStoreSql()),
      Layer.provide(connect(store)),
      Layer.orDie
    )

const buildWith = <R, E>(layer: Layer.Layer<R, E>, make: Effect.Effect<Load, unknown, R>) =>
  Effect.flatMap(Layer.build(layer), (context) => Effect.provide(make, context))

const prepare = (job: Job): Effect.Effect<Load, unknown, Scope.Scope> =>
  job.load === "backlog"
    ? buildWith(
      Layer.provide(DistKvMessageStorage.layer(), embed(job.store.directory)),
      makeBacklogLoad(job.waiting, job.areDue)
    )
    : job.load === "queue"
    ? buildWith(makeQueues(job.store), makeQueueLoad)
    : buildWith(Layer.provideMerge(orderLayer, makeEngine(job.store)), makeWorkflowLoad)

const requests = Effect.runSync(Queue.unbounded<Extract<ServiceRequest, { ask: "load" }>>())
process.on("message", (message: Extract<ServiceRequest, { ask: "load" }>) => Queue.offerUnsafe(requests, message))
process.once("disconnect", () => process.exit())

Effect.gen(function*() {
  const load = yield* prepare(JSON.parse(process.env["BENCH_JOB"] ?? "null") as Job)
  while (true) {
    const { level, ms } = yield* Queue.take(requests)
    process.send?.(
      yield* Effect.matchCause(load(level.clients, ms), {
        onSuccess: (result): ServiceReply => ({ answer: "load", result }),
        onFailure: (cause): ServiceReply => ({ answer: "failed", message: Cause.pretty(cause) })
      })
    )
  }
}).pipe(Effect.scoped, Effect.provideService(References.MinimumLogLevel, "Warn"), NodeRuntime.runMain)
