/** The HTTP interface of one node: `DistKv` served on an `HttpListener`. */
import { type EncryptionJson, maxTimeoutMs } from "@distkv/client/internal"
import { DistKv, type DurationInput, type InvalidRequest } from "@distkv/core"
import {
  type Access,
  type Backend,
  backendFor,
  maxTimerMs,
  refuseUnknownOptions,
  servingOthers,
  Spans
} from "@distkv/core/internal"
import { Context, Effect, Exit, Fiber, Layer, Result, Scope } from "effect"
import { monitorEventLoopDelay } from "node:perf_hooks"
import { getHeapStatistics } from "node:v8"
import type { Pools } from "./access/admission/Limits.ts"
import { listExpiringTokens, warnOfExpiringTokens } from "./access/Expiry.ts"
import { type FollowedNode, followNode } from "./access/FollowedNode.ts"
import { type GateOptions, openGate } from "./access/Gate.ts"
import type { EtcdParts, EtcdServer } from "./etcd/EtcdServer.ts"
import { Dispatcher } from "./http/Dispatcher.ts"
import { drain } from "./http/Draining.ts"
import { isWildcard } from "./http/listener/Exposure.ts"
import { makeFrames, refusePlainRequests } from "./http/listener/FrameUpgrade.ts"
import { HttpListener, type HttpListenerOptions } from "./http/listener/HttpListener.ts"
import { checkTime } from "./http/listener/Times.ts"
import type { ProcessSample } from "./http/metrics/Prometheus.ts"
import { RequestMetrics } from "./http/metrics/RequestMetrics.ts"
import { Heads } from "./http/protocol/Head.ts"
import { Outbox } from "./http/protocol/Outbox.ts"
import { withTraces } from "./http/RequestTraces.ts"
import { BrowserGuard } from "./http/serving/BrowserGuard.ts"
import { makeDecoder } from "./http/serving/Decoding.ts"
import { NodeView } from "./http/serving/NodeView.ts"
import { HeartbeatMs } from "./http/serving/OpenAnswer.ts"
import type { Shared } from "./http/serving/Serving.ts"

/** Times are in milliseconds. */
export interface EtcdOptions {
  /** The node's election timeout. Default: 1,000. */
  readonly electionTimeoutMs?: number | undefined
  /** The pause between the progress messages of a watch with `progress_notify`. Default: ten minutes. */
  readonly progressMs?: number | undefined
}

export interface HttpServerOptions extends GateOptions {
  /** Also serve etcd's v3 protocol. Default: false. */
  readonly etcd?: boolean | EtcdOptions | undefined
  /** How long a client may take to read a reply before its connection is closed. Default: 30 s. */
  readonly writeTimeout?: DurationInput | undefined
  /** How long requests in progress may take to finish when the server closes. Default: 5 s. */
  readonly drainTimeout?: DurationInput | undefined
  /** The implementation of SSH encryption, to be shown in `/v1/cluster`. Default: not shown. */
  readonly encryption?: EncryptionJson | undefined
}

/** A server also takes the options of its listener, so that both can be given one object. */
const optionNames: Readonly<Record<keyof (HttpServerOptions & HttpListenerOptions), true>> = {
  ...{ etcd: true, writeTimeout: true, drainTimeout: true, encryption: true },
  ...{ trustLoopback: true, rateLimit: true, operatorToken: true },
  ...{ maxValueBytes: true, maxBodyBytes: true, maxReplyBytes: true, maxHeaderBytes: true },
  ...{ host: true, port: true, tls: true, insecure: true, advertise: true, nodeHost: true },
  ...{ headersTimeoutMs: true, requestTimeoutMs: true, idleTimeoutMs: true, silenceTimeoutMs: true },
  ...{ maxConnections: true, maxConnectionsPerClient: true }
}

/**
 * The running HTTP interface of a node. Its Layers serve the `DistKv` that they are given, which may be a wrapper. They
 * require the tokens of the node behind it. If that node runs in another process, they need `trustLoopback`.
 */
export class HttpServer extends Context.Service<HttpServer, {
  readonly host: string
  readonly port: number
  readonly url: string
  /**
   * Closes the server gracefully. Readiness becomes false immediately, new connections are refused, and new calls on
   * open connections fail with `Shutdown`. Calls in progress may finish within `drainTimeout`. A connection is closed
   * after its next reply, or after half a second if it is idle. Calling it twice is harmless; closing the layer does it
   * too.
   */
  readonly drain: Effect.Effect<void>
}>()("@distkv/server/HttpServer") {
  /** Serves `DistKv` on an existing listener. */
  static readonly layer = (
    options: HttpServerOptions = {}
  ): Layer.Layer<HttpServer, InvalidRequest, DistKv | HttpListener> =>
    Layer.effect(
      HttpServer,
      Effect.andThen(
        refuseUnknownOptions("HttpServer", options, optionNames),
        Effect.flatMap(DistKv, (kv) => makeServer(options, followNode(kv)))
      )
    )

  /** Serves `DistKv` on a new listener, if the node does not need to know its HTTP address beforehand. */
  static readonly layerBound = (
    options: HttpServerOptions & HttpListenerOptions = {}
  ): Layer.Layer<HttpServer, InvalidRequest, DistKv> =>
    HttpServer.layer(options).pipe(Layer.provide(HttpListener.layer(options)))
}

/** The server's fibers run without tracing. Only sampled requests switch it on. */
export const makeServer = (
  options: HttpServerOptions,
  findNode: Effect.Effect<FollowedNode, never, Scope.Scope>
): Effect.Effect<HttpServer["Service"], InvalidRequest, DistKv | HttpListener | Scope.Scope> =>
  Effect.withFiber((fiber) => {
    const spans = Spans.of(fiber)
    return Effect.withTracerEnabled(Effect.flatMap(findNode, (node) => start(options, spans, node)), false)
  })

/** Callers, streams and backends belong to one node. So for another node, all but the listener begins anew. */
const start = Effect.fnUntraced(function*(options: HttpServerOptions, spans: Spans | null, node: FollowedNode) {
  const listener = yield* HttpListener
  const drainTimeoutMs = yield* checkTime("drainTimeout", options.drainTimeout ?? 5000, 0, Infinity)
  const services = Context.pick(DistKv, HttpListener)(yield* Effect.context<DistKv | HttpListener>())
  const whole = yield* Scope.fork(yield* Effect.scope)
  const begin = Effect.fnUntraced(function*(access: Access | undefined) {
    const scope = yield* Scope.fork(whole)
    return { scope, shared: yield* Scope.provide(serve(options, spans, access), scope) }
  })
  let current = yield* begin(node.first)
  const change = Effect.fnUntraced(function*(access: Access | undefined) {
    listener.connections.destroy()
    yield* Scope.close(current.scope, Exit.void)
    // The options have passed their checks before.
    current = yield* Effect.orDie(Effect.provide(begin(access), services))
  }, Effect.uninterruptible)
  const following = yield* Effect.forkScoped(node.follow(change), { startImmediately: true })
  const draining = yield* Effect.cached(
    Effect.andThen(Fiber.interrupt(following), () => drain(current.shared, listener, drainTimeoutMs))
  )
  yield* Effect.addFinalizer(() => draining)
  return HttpServer.of({ host: listener.host, port: listener.port, url: listener.url, drain: draining })
})

const serve = Effect.fnUntraced(function*(options: HttpServerOptions, spans: Spans | null, access: Access | undefined) {
  const kv = yield* DistKv
  const listener = yield* HttpListener
  const context = yield* servingOthers(Effect.context())
  const run: Shared["run"] = Effect.runForkWith(context)
  // One timer covers the longest call and this time, so their sum is limited.
  const writeTimeoutMs = yield* checkTime("writeTimeout", options.writeTimeout ?? 30_000, 1, maxTimerMs - maxTimeoutMs)
  const backend = backendFor(kv, run, access)
  const gate = yield* openGate(backend, listener.host, options)
  const shared: Shared = {
    gate,
    view: new NodeView(backend.summary),
    status: kv.status,
    countRefusal: backend.countRefusal,
    // A page can reach a tunnel at 0.0.0.0, and browsers send no `Sec-Fetch-Site` to that address.
    browserGuard: new BrowserGuard(isWildcard(listener.host) ? "localhost" : listener.host),
    connections: listener.connections,
    metrics: new RequestMetrics(),
    heads: new Heads(),
    outbox: new Outbox(),
    sample: yield* processSample(gate.pools, listener, backend),
    run,
    sampled: spans === null ? null : new WeakMap(),
    encryption: options.encryption ?? null,
    maxValueBytes: options.maxValueBytes ?? 1024 * 1024,
    writeTimeoutMs,
    heartbeatMs: yield* HeartbeatMs,
    state: { draining: false, stopped: false },
    endless: new Set()
  }
  yield* Effect.forkScoped(Effect.ensuring(
    Effect.ignore(kv.stopped),
    Effect.sync(() => {
      shared.state.stopped = true
    })
  ))
  if (backend.access !== undefined) yield* Effect.forkScoped(warnOfExpiringTokens(backend.access.known))
  yield* countDropped(shared, listener)
  const { handle } = new Dispatcher(shared, yield* makeDecoder)
  const frames = makeFrames(shared, listener.server, backend, spans)
  shared.endless.add(() => frames.server.drain())
  yield* Effect.addFinalizer(() => Effect.sync(() => frames.server.destroy()))
  const own = refusePlainRequests(withTraces(shared, spans, backend.summary()?.nodeId, handle))
  const etcd = yield* startEtcd(options.etcd ?? false, { shared, backend, spans, server: listener.server })
  yield* listener.serve(etcd?.wrap(own) ?? own, frames.upgrade, etcd?.accept)
  return shared
})

const startEtcd = Effect.fnUntraced(function*(
  given: boolean | EtcdOptions,
  parts: Omit<EtcdParts, "options">
): Effect.fn.Return<EtcdServer | null, InvalidRequest, Scope.Scope> {
  if (given === false) return null
  const { electionTimeoutMs = 1000, progressMs = 600_000 } = given === true ? {} : given
  yield* checkTime("etcd.electionTimeoutMs", electionTimeoutMs, 1, maxTimerMs)
  yield* checkTime("etcd.progressMs", progressMs, 1, maxTimerMs)
  const { serveEtcd } = yield* Effect.promise(() => import("./etcd/EtcdServer.ts"))
  return yield* serveEtcd({ ...parts, options: { electionTimeoutMs, progressMs } })
})

const countDropped = ({ metrics }: Shared, listener: typeof HttpListener.Service) =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const onDrop = () => {
        metrics.connectionsDropped++
      }
      listener.server.on("drop", onDrop)
      return onDrop
    }),
    (onDrop) => Effect.sync(() => listener.server.off("drop", onDrop))
  )

/** Milliseconds between samples of the event loop's delay. Each sample includes it, and wakes the process. */
const loopResolutionMs = 100

const processSample = (
  pools: Pools,
  listener: typeof HttpListener.Service,
  backend: Backend
): Effect.Effect<Effect.Effect<ProcessSample>, never, Scope.Scope> =>
  Effect.map(
    Effect.acquireRelease(
      Effect.sync(() => {
        const delay = monitorEventLoopDelay({ resolution: loopResolutionMs })
        delay.enable()
        return delay
      }),
      (delay) => Effect.sync(() => delay.disable())
    ),
    (delay) =>
      Effect.sync((): ProcessSample => {
        const seconds = (nanos: number) => Math.max(0, nanos / 1e9 - loopResolutionMs / 1000)
        const { system, user } = process.cpuUsage()
        // Linux needs a free descriptor to tell the resident memory. Without one, its peak is reported.
        const memory = Result.getOrElse(
          Result.try(() => process.memoryUsage()),
          () => ({ rss: 1024 * process.resourceUsage().maxRSS, heapUsed: getHeapStatistics().used_heap_size })
        )
        const loopDelaySeconds = [
          ["0.5", seconds(delay.percentile(50))] as const,
          ["0.99", seconds(delay.percentile(99))] as const,
          ["1", seconds(delay.max)] as const
        ]
        delay.reset()
        return {
          loopDelaySeconds,
          tls: listener.tls,
          tokens: listExpiringTokens(backend.access?.known, Date.now()),
          cpuSeconds: (system + user) / 1e6,
          startSeconds: performance.timeOrigin / 1000,
          residentBytes: memory.rss,
          heapUsedBytes: memory.heapUsed,
          connections: listener.connections.size,
          bodyBytes: pools.bodyBytes.used,
          replyBytes: pools.replyBytes.used + pools.streamBytes.used
        }
      })
  )
