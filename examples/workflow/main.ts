/** One process of a shop with a durable workflow, a cron job and a rate limit. `demo.ts` starts three of them. */
import * as NodeClusterSocket from "@effect/platform-node/NodeClusterSocket"
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { DistKv, DistKvLayer } from "distkv"
import { DistKvCluster, DistKvRateLimiter } from "distkv/effect"
import { LmdbStorage } from "distkv/lmdb"
import { SshTransport } from "distkv/ssh"
import { Config, Console, Cron, DateTime, Effect, Layer, Schedule } from "effect"
import { ClusterCron } from "effect/cluster"
import { HttpRouter } from "effect/http"
import { createServer } from "node:http"
import { OrderLive } from "./Order.ts"
import { Routes } from "./Routes.ts"

const host = "127.0.0.1"

/** The node in this process. The first one creates the cluster, and the others join it. */
const Store = Layer.unwrap(Effect.gen(function*() {
  const directory = yield* Config.String("DATA_DIR")
  const port = yield* Config.Port("RAFT_PORT")
  const member = yield* Config.String("JOIN").pipe(Config.withDefault(""))
  return DistKvLayer({ start: member === "" ? "bootstrap" : { join: [member] } }).pipe(
    Layer.provide([SshTransport.layer({ dataDir: directory, host, port }), LmdbStorage.layer({ directory })])
  )
}))

/** A new process waits until its node has joined. */
const Joined = Layer.effectDiscard(DistKv.use((kv) =>
  Effect.repeat(kv.status, {
    until: ({ members, nodeId }) => members.some(({ id, standing }) => id === nodeId && standing === "voter"),
    schedule: Schedule.spaced("100 millis")
  })
))

/** Effect's cluster reads its settings from the environment. Its runners reach each other at `HOST` and `PORT`. */
const Workflows = DistKvCluster.layerWorkflows().pipe(
  Layer.provideMerge(NodeClusterSocket.layer({ storage: "byo" })),
  Layer.provide(DistKvCluster.layer())
)

/** Runs every two seconds, in one of the processes. */
const Report = ClusterCron.make({
  name: "report",
  cron: Cron.parseUnsafe("*/2 * * * * *"),
  execute: ClusterCron.CurrentScheduledTime.use((time) => Console.log(`report for ${DateTime.formatIso(time)}`))
})

const Http = HttpRouter.serve(Routes, { disableLogger: true }).pipe(
  Layer.provide(
    NodeHttpServer.layerConfig(createServer, { host: Config.succeed(host), port: Config.Port("HTTP_PORT") })
  )
)

const Main = Http.pipe(
  Layer.provide([OrderLive, Report]),
  Layer.provide([Workflows, DistKvRateLimiter.layer()]),
  Layer.provide(Joined),
  Layer.provide(Store)
)

NodeRuntime.runMain(Layer.launch(Main))
