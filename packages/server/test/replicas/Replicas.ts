/** Replicas in this process, which find each other through a `Discovery` of the test. */
import { awaitReady, Discovery, DistKv } from "@distkv/core"
import { Context, Duration, Effect, Exit, Layer, References, Scope, Tracer } from "effect"
import * as net from "node:net"
import { HttpServer, ServerLayer, type ServerOptions } from "../../src/index.ts"
import { logInto } from "../network/ReachableNode.ts"
import { eventually, temporaryDirectory } from "../process/TestNode.ts"

export const secret = `dkv_${"0123456789abcdef".repeat(4)}`
export const otherSecret = `dkv_${"fedcba9876543210".repeat(4)}`

export const anyPort = { host: "127.0.0.1", port: 0 } as const

/** An address that is known in advance. It passes connections on to `target.port`, and closes them while that is 0. */
export const makeForwarder = Effect.gen(function*() {
  const target = { port: 0 }
  const server = net.createServer({ noDelay: true }, (near) => {
    if (target.port === 0) return void near.destroy()
    const far = net.connect({ host: "127.0.0.1", port: target.port, noDelay: true })
    for (const [from, to] of [[near, far], [far, near]] as const) from.on("error", () => to.destroy()).pipe(to)
  })
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
    () => Effect.sync(() => server.close())
  )
  const { port } = server.address() as net.AddressInfo
  return { address: `127.0.0.1:${port}`, port, target }
})

export const portOf = (address: string): number => Number(address.split(":").at(-1))

/** Replicas whose one peer stands for `host` with the ports of all that run. */
export const makeGroup = Effect.fnUntraced(function*(host = "127.0.0.1") {
  const addresses = new Set<string>()
  const peer = `localhost:${(yield* makeForwarder).port}`
  const discovery = Layer.succeed(Discovery, {
    resolve: (name) => Effect.sync(() => name === peer ? [...addresses] : [])
  })
  const spans: Array<Tracer.NativeSpan> = []
  const tracer = Tracer.make({ span: (options) => spans[spans.push(new Tracer.NativeSpan(options)) - 1]! })
  const start = Effect.fnUntraced(function*(options: Partial<ServerOptions> = {}) {
    const dataDir = options.dataDir ?? (yield* temporaryDirectory)
    const logged: Array<string> = []
    const scope = yield* Scope.fork(yield* Effect.scope)
    const timing = { electionTimeout: 300, heartbeat: 60 }
    const layer = ServerLayer.layer({
      dataDir,
      peers: [peer],
      secret,
      raft: anyPort,
      http: anyPort,
      ...timing,
      ...options
    })
    const context = yield* Layer.buildWithScope(
      Layer.provide(Layer.fresh(layer), [
        discovery,
        logInto(logged),
        Layer.succeed(References.MinimumLogLevel, "Debug"),
        Layer.succeed(Tracer.Tracer, tracer)
      ]),
      scope
    )
    const kv = Context.get(context, DistKv)
    const { address: listening, nodeId } = yield* kv.status
    const address = `${host}:${portOf(listening)}`
    addresses.add(address)
    const ready = awaitReady({ timeout: "100 seconds" }).pipe(
      Effect.provideService(DistKv, kv),
      Effect.provide(logInto(logged))
    )
    const stop = Effect.andThen(Scope.close(scope, Exit.void), Effect.sync(() => addresses.delete(address)))
    return { address, dataDir, kv, logged, nodeId, ready, stop, url: Context.get(context, HttpServer).url }
  })
  return { spans, start, tracer }
})

/** Repeats a call until its result has a property, and returns that result. */
export const once = <A, E, R>(what: string, ask: Effect.Effect<A, E, R>, holds: (result: A) => boolean) => {
  let last: unknown
  const result = Effect.map(ask, (one) => holds(last = one) ? one : undefined)
  return eventually(what, Duration.seconds(100), result, () => JSON.stringify(last))
}
