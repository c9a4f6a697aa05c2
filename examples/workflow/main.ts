/** One process of a shop with a durable workflow, a cron job and a rate limit. `demo.ts` starts three of them. */
import * as NodeClusterSocket from "@effect/platform-node/NodeClusterSocket"
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { awaitReady, DistKvLayer } from "distkv"
import { DistKvCluster, DistKvRateLimiter, DistKvRetention } from "distkv/effect"
import { LmdbStorage } from "distkv/lmdb"
import { HttpServer } from "distkv/server"
import { SshTransport } from "distkv/ssh"
import { Config, Console, Cron, DateTime, Duration, Effect, Layer } from "effect"
import { ClusterCron } from "effect/cluster"
import { HttpRouter } from "effect/http"
import { createServer } from "node:http"
import { OrderLive } from "./Order.ts"
import { Routes } from "./Routes.ts"

const host = "127.0.0.1"

const { dashboardPort, interval, keep } = Effect.runSync(Config.all({
  dashboardPort: Config.Port("DASHBOARD_PORT"),
  keep: Config.withDefault(Config.Duration("KEEP"), Duration.days(30)),
  interval: Config.withDefault(Config.Duration("RETENTION_INTERVAL"), Duration.minutes(1))
}))

/** The node in this process. `DISTKV_SECRET` and `DISTKV_PEERS` are the same for all replicas. */
const Store = DistKvLayer.config.pipe(Layer.provide([SshTransport.config, LmdbStorage.config]))

/** Effect's cluster reads its settings from the environment. Its runners reach each other at `HOST` and `PORT`. */
const Workflows = DistKvCluster.layerWorkflows().pipe(
  Layer.provideMerge(NodeClusterSocket.layer({ storage: "byo" })),
  Layer.provide(DistKvCluster.layer())
)

/** Deletes finished orders and reports. An order whose id is sent again after that is a new order. */
const Retention = DistKvRetention.layer({ keep, interval })

/** Serves the dashboard, `distkv workflows` and the metrics, on loopback. */
const Dashboard = HttpServer.layerBound({ port: dashboardPort })

/** Runs every two seconds, in one of the processes. */
const Report = ClusterCron.make({
  name: "report",
  cron: Cron.parseUnsafe("*/2 * * * * *"),
  execute: ClusterCron.CurrentScheduledTime.use((time) => Console.log(`report for ${DateTime.formatIso(time)}`))
    .pipe(DistKvCluster.recordCronFailures("report"))
})

const Http = HttpRouter.serve(Routes, { disableLogger: true }).pipe(
  Layer.provide(
    NodeHttpServer.layerConfig(createServer, { host: Config.succeed(host), port: Config.Port("HTTP_PORT") })
  )
)

const Main = Http.pipe(
  Layer.provide([OrderLive, Report, Retention, Dashboard]),
  Layer.provide([Workflows, DistKvRateLimiter.layer()]),
  Layer.provide(Layer.effectDiscard(awaitReady())),
  Layer.provide(Store)
)

NodeRuntime.runMain(Layer.launch(Main))
