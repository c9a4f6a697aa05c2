/** `open`. The parts of a node are loaded when it is called, so that a client does not load them. */
import { capture, DistKv as ServiceKey } from "@distkv/core/internal/contract"
import { Context, Effect, Layer } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import type { HttpOptions, Listen, MemoryOptions, NodeOptions, OpenOptions } from "../api/Options.ts"
import { invalid } from "../running/Failures.ts"
import { type Build, checkNames, type Names, omitStartOptions, start, type Started, startNames } from "./Start.ts"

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

/** A node in another thread has no direct calls. */
const toStarted = Effect.fnUntraced(function*(
  context: Context.Context<ServiceKey>,
  url: string | null
): Effect.fn.Return<Started> {
  const { backendFor, directCalls } = yield* Effect.promise(() => import("@distkv/core/internal"))
  const kv = Context.get(context, ServiceKey)
  if (directCalls(kv) === undefined) return { kv, direct: null, url }
  const { get, set } = backendFor(kv, Effect.runForkWith(yield* Effect.context()))
  return { kv, direct: { get, set, sharesBytes: true }, url }
})

const aloneWithSecret =
  "open has a secret but no peers, so a new directory becomes a cluster of one. If several replicas start like this, " +
  "each has its own data, and all grant the same locks. Set peers (is a variable unset?), " +
  "or bootstrap: true if this node is meant to start alone"

const hasSecret = (options: object): boolean =>
  ["secret", "secretFile"].some((name) => Reflect.get(options, name) !== undefined)

const buildNode = (options: NodeOptions): Build =>
  Effect.gen(function*() {
    const flaw = findFlaw(options)
    if (flaw !== undefined) return yield* invalid(flaw)
    const { http = false, raft, ...own } = omitStartOptions(options)
    const isAlone = own.peers === undefined && own.join === undefined
    const { host, port } = raft ?? { port: isAlone ? 0 : undefined }
    // Unlike `raft`, the transport's options can set a port and leave the choice of the interface to the server.
    const transport = { ...own.transport, ...host !== undefined && { host }, ...port !== undefined && { port } }
    const foundsUnasked = isAlone && own.bootstrap === undefined
    if (foundsUnasked && (hasSecret(own) || hasSecret(transport))) {
      yield* Effect.logWarning(aloneWithSecret)
    }
    const node = { ...own, bootstrap: own.bootstrap ?? isAlone, transport }
    const { HttpServer, ServerLayer } = yield* Effect.promise(() => import("@distkv/server"))
    if (http === false) return yield* toStarted(yield* Layer.build(ServerLayer.layerWithoutHttp(node)), null)
    const listen = http === true ? undefined : { host: http.host ?? "127.0.0.1", port: http.port }
    const context = yield* Layer.build(ServerLayer.layer({ ...node, http: listen }))
    return yield* toStarted(context, Context.get(context, HttpServer).url)
  })

const buildInMemory: Build = Effect.gen(function*() {
  const { DistKvLayer } = yield* Effect.promise(() => import("@distkv/core"))
  return yield* toStarted(yield* Layer.build(DistKvLayer.memory), null)
})

/**
 * Starts a node in this process, and resolves when it can serve.
 *
 * - `open({ dataDir })` is a cluster of one.
 * - `open({ dataDir, peers, secret })` is one of several identical replicas. It waits for the others.
 * - `open({ memory: true })` keeps nothing on disk.
 *
 * @example
 * ```ts
 * await using kv = await open({ dataDir: "./data" })
 * await kv.set("greeting", "hello")
 * console.log((await kv.get("greeting"))?.text()) // => hello
 * ```
 */
export const open = async (given: OpenOptions): Promise<DistKv> => {
  const options = capture(given)
  if ((options as Partial<MemoryOptions> | undefined)?.memory === true) {
    checkNames("a node in memory", options, memoryNames)
    return await start(options, true, buildInMemory)
  }
  checkNames("open", options, nodeNames)
  return await start(options, true, buildNode(options as NodeOptions))
}
