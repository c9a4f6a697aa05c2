/** An HTTP service that runs as identical replicas. Each embeds a node of the store that they share. */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { awaitReady, DistKvLayer } from "distkv"
import { LmdbStorage } from "distkv/lmdb"
import { SshTransport } from "distkv/ssh"
import { Config, Effect, Layer } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { HttpApiBuilder } from "effect/http-api"
import { createServer } from "node:http"
import { LinksApi, LinksHandlers } from "./Links.ts"

const host = "127.0.0.1"

/** The node in this process. `DISTKV_SECRET` and `DISTKV_PEERS` are the same for all replicas. */
const Store = DistKvLayer.config.pipe(Layer.provide([SshTransport.config, LmdbStorage.config]))

const Routes = HttpApiBuilder.layer(LinksApi).pipe(Layer.provide(LinksHandlers))

/**
 * The order matters. The store is built first, and the port is opened only when the store is ready, so a rolling update
 * can use the port as its sign of readiness. On shutdown the order is reversed, so no request loses its store.
 */
const Main = Layer.unwrap(Effect.gen(function*() {
  yield* awaitReady()
  const app = yield* HttpRouter.toHttpEffect(Routes)
  const port = yield* Config.Port("PORT")
  return HttpServer.serve(app).pipe(Layer.provide(NodeHttpServer.layerServer(createServer, { host, port })))
})).pipe(Layer.provide([Store, NodeHttpServer.layerHttpServices]))

NodeRuntime.runMain(Layer.launch(Main))
