/** One node as a server: the store over SSH and LMDB, and its HTTP interface. */
import { type DistKv, DistKvLayer, InvalidRequest, type SettingsInput, type StartError } from "@distkv/core"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { encryption, SshTransport } from "@distkv/transport-ssh"
import { Effect, Layer } from "effect"
import { HttpServer } from "./http/HttpServer.ts"
import { HttpListener } from "./http/listener/HttpListener.ts"
import { type HttpOptions, httpOptionsOf } from "./HttpOptions.ts"
import { newOperatorToken } from "./OperatorFiles.ts"
import type { Listen, ServerOptions } from "./ServerConfig.ts"

const defaultRaft: Listen = { host: "127.0.0.1", port: 12000 }

type Services = DistKv | HttpListener | HttpServer | SshTransport

const startOf = ({ bootstrap, join }: ServerOptions): NonNullable<SettingsInput["start"]> =>
  join !== undefined ? { join } : bootstrap === true ? "bootstrap" : "await"

/** The settings of the node itself. Members tell each other its HTTP address. */
export const settingsOf = (options: ServerOptions, http: string): SettingsInput => ({
  nodeId: options.nodeId,
  start: startOf(options),
  advertise: options.advertise,
  http,
  electionTimeout: options.electionTimeout,
  heartbeat: options.heartbeat,
  clockDrift: options.clockDrift,
  ...options.settings
})

const nodeLayer = (
  options: ServerOptions,
  listener: HttpListener["Service"]
): Layer.Layer<DistKv | SshTransport, StartError> => {
  const settings = settingsOf(options, listener.url)
  return DistKvLayer(settings).pipe(
    Layer.provideMerge(SshTransport.layer({
      dataDir: options.dataDir,
      ...(options.raft ?? defaultRaft),
      advertise: settings.advertise,
      trust: options.trust,
      onTunnel: listener.tunnel,
      ...options.transport
    })),
    Layer.provide(LmdbStorage.layer({
      directory: options.dataDir,
      markFile: options.markFile,
      reserveBytes: options.diskReserveBytes,
      commitTimeout: settings.commitTimeout,
      ...options.storage
    }))
  )
}

const httpLayer = ({ dataDir, rateLimit, settings, trustLoopback }: ServerOptions, http: HttpOptions) =>
  Layer.unwrap(Effect.gen(function*() {
    const operatorToken = yield* newOperatorToken(dataDir, yield* HttpListener)
    const maxValueBytes = settings?.limits?.valueBytes
    return HttpServer.layer({ ...http, encryption, maxValueBytes, operatorToken, rateLimit, trustLoopback })
  }))

/**
 * The HTTP port is bound first, so that the node can announce its address even if the port was chosen by the system.
 */
const serve = (options: ServerOptions, http: HttpOptions): Layer.Layer<Services, StartError> =>
  httpLayer(options, http).pipe(
    Layer.provideMerge(Layer.unwrap(Effect.map(HttpListener, (listener) => nodeLayer(options, listener)))),
    Layer.provideMerge(HttpListener.layer(http))
  )

/**
 * A node and its HTTP interface: `ServerLayer.layer({ dataDir: "./data", bootstrap: true })`. When the layer is closed,
 * the node stops accepting calls, completes those in progress, transfers leadership, and closes its stores.
 */
export const layer = (options: ServerOptions): Layer.Layer<Services, StartError> =>
  Layer.unwrap(
    options.bootstrap === true && options.join !== undefined
      ? Effect.fail(
        new InvalidRequest({
          message: "bootstrap creates a cluster, and join enters an existing one: set only one of them"
        })
      )
      : Effect.map(httpOptionsOf(options), (http) => serve(options, http))
  )
