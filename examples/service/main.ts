/** An HTTP service that runs as identical replicas. Each embeds a node of the store that they share. */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { awaitReady, DistKv, DistKvLayer, withGracefulShutdown } from "distkv"
import { LmdbStorage } from "distkv/lmdb"
import { SshTransport } from "distkv/ssh"
import { Config, Effect, Layer } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { HttpApiBuilder } from "effect/http-api"
import { createServer } from "node:http"
import { Dashboard, Metrics } from "./Admin.ts"
import { Scans } from "./Jobs.ts"
import { LinksApi, LinksHandlers } from "./Links.ts"

/** The node in this process. `DISTKV_SECRET` and `DISTKV_PEERS` are the same for all replicas. */
const Store = DistKvLayer.config.pipe(Layer.provide([SshTransport.config, LmdbStorage.config]))

const Routes = Layer.mergeAll(HttpApiBuilder.layer(LinksApi), Dashboard, Metrics).pipe(
  Layer.provide(LinksHandlers),
  Layer.provide(Scans.layer)
)

/**
 * The order matters. The store is built first, and the port is opened only when the store is ready, so a rolling update
 * can use the port as its sign of readiness. On shutdown the order is reversed, so no request loses its store.
 */
const Main = Layer.unwrap(Effect.gen(function*() {
  yield* awaitReady()
  const app = yield* HttpRouter.toHttpEffect(Routes)
  const host = yield* Config.withDefault(Config.String("HOST"), "127.0.0.1")
  const port = yield* Config.Port("PORT")
  return HttpServer.serve(app).pipe(Layer.provide(NodeHttpServer.layerServer(createServer, { host, port })))
})).pipe(Layer.provideMerge([Store, NodeHttpServer.layerHttpServices]))

// If the node stops, as after a disk failure, the process fails, and your platform restarts it.
const serve = DistKv.use((kv) => kv.stopped)

NodeRuntime.runMain(Effect.provide(serve, withGracefulShutdown(Main)))
