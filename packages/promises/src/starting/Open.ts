/** `open`. The parts of a node are loaded when it is called, so that a client does not load them. */
import { DistKv as ServiceKey } from "@distkv/core/internal/contract"
import { Context, Effect, Layer } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import type { HttpOptions, Listen, MemoryOptions, NodeOptions, OpenOptions } from "../api/Options.ts"
import { invalid } from "../running/Failures.ts"
import { type Build, checkNames, type Names, start, startNames } from "./Start.ts"

const httpNames: Names<Omit<HttpOptions, "http">> = {
  tls: true,
  insecureHttp: true,
  advertiseHttp: true,
  operatorTokenFile: true,
  trustLoopback: true,
  rateLimit: true,
  httpLimits: true
}

const nodeNames: Names<NodeOptions> = {
  ...startNames,
  ...httpNames,
  http: true,
  dataDir: true,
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
  replaceAfter: true,
  forgetAfter: true,
  trust: true,
  diskReserveBytes: true,
  markFile: true,
  settings: true,
  transport: true,
  storage: true
}

const memoryNames: Names<MemoryOptions> = { ...startNames, memory: true }

const loopback = "127.0.0.1"

const isListen = (value: unknown): value is Listen =>
  typeof value === "object" && value !== null && "port" in value && Number.isInteger(value.port)

/** The first flaw that the server's own checks do not find. */
const findFlaw = (options: NodeOptions): string | undefined => {
  const { dataDir, http = false, raft } = options
  if (typeof dataDir !== "string") return "open needs dataDir, the path of a directory, or memory: true"
  if (raft !== undefined && !isListen(raft)) return "raft must be an address such as { port: 12000 }"
  if (http !== false) {
    return http === true || isListen(http)
      ? undefined
      : "http must be true, or such as { port: 11000 }"
  }
  const [name] = Object.entries(options).find(([name, value]) => name in httpNames && value !== undefined) ?? []
  return name === undefined ? undefined : `the option ${name} needs the option http`
}

const withHost = ({ host = loopback, port }: Listen): { readonly host: string; readonly port: number } => ({
  host,
  port
})

const buildNode = (options: NodeOptions): Build =>
  Effect.gen(function*() {
    const flaw = findFlaw(options)
    if (flaw !== undefined) return yield* invalid(flaw)
    const { awaitReady: _wait, http = false, log: _log, logLevel: _level, signal: _signal, timeout: _timeout, ...own } =
      options
    const isAlone = own.peers === undefined && own.join === undefined
    const raft = own.raft ?? (isAlone ? { port: 0 } : undefined)
    const node = { ...own, bootstrap: own.bootstrap ?? isAlone, raft: raft && withHost(raft) }
    const { HttpServer, ServerLayer } = yield* Effect.promise(() => import("@distkv/server"))
    if (http === false) {
      return { kv: Context.get(yield* Layer.build(ServerLayer.layerWithoutHttp(node)), ServiceKey), url: null }
    }
    const context = yield* Layer.build(ServerLayer.layer({ ...node, http: http === true ? undefined : withHost(http) }))
    return { kv: Context.get(context, ServiceKey), url: Context.get(context, HttpServer).url }
  })

const buildInMemory: Build = Effect.gen(function*() {
  const { DistKvLayer } = yield* Effect.promise(() => import("@distkv/core"))
  return { kv: Context.get(yield* Layer.build(DistKvLayer.memory), ServiceKey), url: null }
})

/**
 * Starts a node in this process, and resolves when it can serve.
 *
 * - `open({ dataDir })` is a cluster of one.
 * - `open({ dataDir, peers, secret })` is one of several identical replicas. It waits for the others.
 * - `open({ memory: true })` keeps nothing on disk.
 */
export const open = async (options: OpenOptions): Promise<DistKv> => {
  if ((options as Partial<MemoryOptions> | undefined)?.memory === true) {
    checkNames("a node in memory", options, memoryNames)
    return await start(options, true, buildInMemory)
  }
  checkNames("open", options, nodeNames)
  return await start(options, true, buildNode(options as NodeOptions))
}
