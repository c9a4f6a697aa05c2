/** One node as a server: the store over SSH and LMDB, and its HTTP interface. */
import { type DistKv, DistKvLayer, InvalidRequest, type SettingsInput, type StartError } from "@distkv/core"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { encryption, SshTransport } from "@distkv/transport-ssh"
import { chooseHost, defaultPort } from "@distkv/transport-ssh/internal"
import { Effect, Layer, type Redacted } from "effect"
import { HttpServer } from "./http/HttpServer.ts"
import { HttpListener } from "./http/listener/HttpListener.ts"
import { type HttpOptions, httpOptionsOf } from "./HttpOptions.ts"
import { chooseOperatorToken, writeOperatorFiles } from "./OperatorFiles.ts"
import type { Listen, ServerOptions } from "./ServerConfig.ts"

type Services = DistKv | HttpListener | HttpServer | SshTransport

const startOf = ({ bootstrap, expect, join, peers }: ServerOptions): NonNullable<SettingsInput["start"]> => {
  const voters = expect === undefined ? {} : { expect }
  if (peers !== undefined) return { peers, ...voters }
  return join !== undefined ? { join, ...voters } : bootstrap === true ? "bootstrap" : "await"
}

const hasSecret = ({ secret, secretFile, transport }: ServerOptions): boolean =>
  [secret, secretFile, transport?.secret, transport?.secretFile].some((given) => given !== undefined)

/** Without a secret, a node listens on loopback unless it is told otherwise. */
const chooseRaft = (options: ServerOptions): Listen => {
  const start = options.settings?.start ?? startOf(options)
  const peers = typeof start !== "object" || !hasSecret(options) ? [] : "peers" in start ? start.peers : start.join
  return options.raft ?? { host: chooseHost(Array.isArray(peers) ? peers : []), port: defaultPort }
}

/** The reason why these ways to start cannot be combined; undefined if they can. */
const findConflict = (options: ServerOptions): string | undefined => {
  const { bootstrap, expect, join, peers } = options
  if (bootstrap === true && join !== undefined) {
    return "bootstrap creates a cluster, and join enters an existing one: set only one of them"
  }
  if (peers === undefined) return expect !== undefined && join === undefined ? "expect needs peers or join" : undefined
  if (bootstrap === true || join !== undefined) return "peers replace bootstrap and join: set only one of them"
  return hasSecret(options) ? undefined : "peers need a secret or a secretFile: make a secret with distkv secret"
}

/** The settings of the node itself. Members tell each other its HTTP address. */
export const settingsOf = (options: ServerOptions, http: string): SettingsInput => ({
  nodeId: options.nodeId,
  start: startOf(options),
  advertise: options.advertise,
  http,
  electionTimeout: options.electionTimeout,
  heartbeat: options.heartbeat,
  clockDrift: options.clockDrift,
  ...(options.replaceAfter !== undefined && { replaceAfter: options.replaceAfter }),
  ...(options.forgetAfter !== undefined && { forgetAfter: options.forgetAfter }),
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
      ...chooseRaft(options),
      secret: options.secret,
      secretFile: options.secretFile,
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

const httpLayer = (
  { dataDir, rateLimit, settings, trustLoopback }: ServerOptions,
  http: HttpOptions,
  operatorToken: Redacted.Redacted
) =>
  Layer.unwrap(Effect.gen(function*() {
    yield* writeOperatorFiles(dataDir, yield* HttpListener, operatorToken)
    const maxValueBytes = settings?.limits?.valueBytes
    return HttpServer.layer({ ...http, encryption, maxValueBytes, operatorToken, rateLimit, trustLoopback })
  }))

/**
 * The HTTP port is bound first, so that the node can announce its address even if the port was chosen by the system.
 */
const serve = (
  options: ServerOptions,
  http: HttpOptions,
  token: Redacted.Redacted
): Layer.Layer<Services, StartError> =>
  httpLayer(options, http, token).pipe(
    Layer.provideMerge(Layer.unwrap(Effect.map(HttpListener, (listener) => nodeLayer(options, listener)))),
    Layer.provideMerge(HttpListener.layer(http))
  )

/**
 * A node and its HTTP interface: `ServerLayer.layer({ dataDir: "./data", peers: ["kv:12000"], secret })`. When the
 * layer is closed, the node stops accepting calls, completes those in progress, hands over its vote and leadership, and
 * closes its stores.
 */
export const layer = (options: ServerOptions): Layer.Layer<Services, StartError> =>
  Layer.unwrap(Effect.gen(function*() {
    const message = findConflict(options)
    if (message !== undefined) return yield* new InvalidRequest({ message })
    return serve(options, yield* httpOptionsOf(options), yield* chooseOperatorToken(options))
  }))
