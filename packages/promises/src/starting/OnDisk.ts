/** A node on disk. Its parts are loaded when it starts, so that a client does not load them. */
import { loadOpenedNode } from "@distkv/server/internal"
import { Effect } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import type { HttpOptions, Listen, NodeOptions } from "../api/Options.ts"
import { type Failure, invalid, toError } from "../running/Failures.ts"
import { toStarted } from "./Embedded.ts"
import { findListener } from "./ProcessSignals.ts"
import {
  type Build,
  checkNames,
  type Names,
  omitStartOptions,
  readShutdownTimeout,
  startNames,
  startOnDisk
} from "./Start.ts"

const httpNames: Names<Omit<HttpOptions, "http">> = {
  tls: true,
  insecureHttp: true,
  advertiseHttp: true,
  etcd: true,
  etcdProgressInterval: true,
  operatorTokenFile: true,
  trustLoopback: true,
  rateLimit: true,
  httpLimits: true
}

const alsoForRedis: ReadonlySet<string> = new Set(["tls", "insecureHttp", "trustLoopback", "rateLimit"])

const nodeNames: Names<NodeOptions> = {
  ...startNames,
  ...httpNames,
  http: true,
  redis: true,
  insecureRedis: true,
  dataDir: true,
  shared: true,
  peers: true,
  expect: true,
  secret: true,
  secretFile: true,
  join: true,
  bootstrap: true,
  raft: true,
  advertise: true,
  nodeId: true,
  thread: true,
  electionTimeout: true,
  heartbeat: true,
  clockDrift: true,
  countDowntime: true,
  replaceAfter: true,
  forgetAfter: true,
  ephemeral: true,
  zone: true,
  cluster: true,
  backup: true,
  backupInterval: true,
  backupKeep: true,
  takeoverAfter: true,
  trust: true,
  diskReserveBytes: true,
  markFile: true,
  settings: true,
  transport: true,
  storage: true
}

const isListen = (value: unknown): value is Listen =>
  typeof value === "object" && value !== null && "port" in value && Number.isInteger(value.port)

/** The first flaw that the server's own checks do not find. */
const findFlaw = (options: NodeOptions): string | undefined => {
  const { dataDir, http = false, raft, shared = false } = options
  if (typeof dataDir !== "string") return "open needs dataDir, the path of a directory, or memory: true"
  if (typeof shared !== "boolean") return "shared must be true or false"
  if (raft !== undefined && !isListen(raft)) return "raft must be an address such as { port: 12000 }"
  if (http !== false) {
    return http === true || isListen(http)
      ? undefined
      : "http must be true, or such as { port: 11000 }"
  }
  const needsHttp = (name: string): boolean => name in httpNames && !(options.redis && alsoForRedis.has(name))
  const [name] = Object.entries(options).find(([name, value]) => needsHttp(name) && value !== undefined) ?? []
  return name === undefined ? undefined : `the option ${name} needs the option http`
}

const aloneWithSecret =
  "open has a secret but no peers, so a new directory becomes a cluster of one. If several replicas start like this, " +
  "each has its own data, and all grant the same locks. Set peers (is a variable unset?), " +
  "or bootstrap: true if this node is meant to start alone"

const hasSecret = (options: object): boolean =>
  ["secret", "secretFile"].some((name) => Reflect.get(options, name) !== undefined)

/** `terms` are what a shared node tells those who attach to it. */
const buildNode = (options: NodeOptions, terms: string | null): Build =>
  Effect.gen(function*() {
    const flaw = findFlaw(options)
    if (flaw !== undefined) return yield* invalid(flaw)
    const { http = false, raft, shared: _, ...own } = omitStartOptions(options)
    const isAlone = own.peers === undefined && own.join === undefined
    const { host, port } = raft ?? { port: isAlone ? 0 : undefined }
    // Unlike `raft`, the transport's options can set a port and leave the choice of the interface to the server.
    const transport = { ...own.transport, ...host !== undefined && { host }, ...port !== undefined && { port } }
    const foundsUnasked = isAlone && own.bootstrap === undefined
    if (foundsUnasked && (hasSecret(own) || hasSecret(transport))) {
      yield* Effect.logWarning(aloneWithSecret)
    }
    const node = { ...own, bootstrap: own.bootstrap ?? isAlone, transport }
    const listen = typeof http === "boolean" ? undefined : { host: http.host ?? "127.0.0.1", port: http.port }
    const { expectClose, openNode } = yield* Effect.promise(loadOpenedNode)
    const { context, isInThread, redisUrl, url } = yield* openNode(
      { ...node, http: listen },
      http !== false,
      terms,
      readShutdownTimeout(options)
    )
    if (options.signals !== false) {
      const fork = Effect.runForkWith(yield* Effect.context())
      const add = Effect.sync(() => findListener().addNode(() => fork(expectClose(context))))
      yield* Effect.acquireRelease(add, (remove) => Effect.sync(remove))
    }
    return { ...yield* toStarted(context, url, isInThread), redisUrl, isEphemeral: own.ephemeral === true }
  })

const suggestSharing = (failure: Failure): Failure =>
  failure._tag !== "AlreadyOpened" ? failure : {
    ...failure,
    message: `${failure.message}. To use it from several places at once, give each open the option shared: true`
  }

export const openOnDisk = async (options: NodeOptions): Promise<DistKv> => {
  checkNames("open", options, nodeNames)
  if (options.shared !== true) {
    return await startOnDisk(options, Effect.mapError(buildNode(options, null), suggestSharing))
  }
  const flaw = findFlaw(options)
  if (flaw !== undefined) throw toError(invalid(flaw))
  // The process may change its working directory while the code is loaded.
  const base = process.cwd()
  const { openShared } = await import("../sharing/OpenShared.ts")
  return await openShared(options, base, buildNode)
}
