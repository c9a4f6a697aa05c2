/** The stores on which the laws run. Their nodes have the real clock, also in a test with a `TestClock`. */
import { RemoteDistKv } from "@distkv/client"
import { DistKv, DistKvLayer } from "@distkv/core"
import { HttpServer, ServerLayer } from "@distkv/server"
import { Keys } from "@distkv/transport-ssh"
import { afterAll } from "@effect/vitest"
import { Context, Effect, Layer, ManagedRuntime, References } from "effect"
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"

export interface Store {
  readonly name: string
  readonly layer: Layer.Layer<DistKv>
  /** The same store as another process sees it: through another node, if there is one. */
  readonly other: Layer.Layer<DistKv>
}

export const temporaryDirectory = Effect.acquireRelease(
  Effect.sync(() => fs.mkdtempSync(path.join(os.tmpdir(), "distkv-effect-"))),
  (directory) => Effect.sync(() => fs.rmSync(directory, { recursive: true, force: true }))
)

export const anyPort = { host: "127.0.0.1", port: 0 }

const startNode = Effect.fnUntraced(function*(dataDir: string, member?: string) {
  const start = member === undefined ? { bootstrap: true } : { join: [member] }
  const context = yield* Layer.build(
    Layer.fresh(ServerLayer.layer({ dataDir, raft: anyPort, http: anyPort, ...start }))
  )
  return { kv: Context.get(context, DistKv), url: Context.get(context, HttpServer).url }
})

/** Three nodes over SSH and LMDB, and a client of their HTTP interface. */
class RealNodes extends Context.Service<RealNodes>()("RealNodes", {
  make: Effect.gen(function*() {
    const root = yield* temporaryDirectory
    const directories = [path.join(root, "1"), path.join(root, "2"), path.join(root, "3")] as const
    const keys = yield* Effect.forEach(directories, (directory) => Keys.init(directory))
    for (const directory of directories) for (const { key } of keys) yield* Keys.authorize(directory, key.line)
    const first = yield* startNode(directories[0])
    const { address } = yield* first.kv.status
    const second = yield* startNode(directories[1], address)
    const third = yield* startNode(directories[2], address)
    for (const { kv } of [second, third]) yield* kv.list({ limit: 1, timeout: "60 seconds" })
    const remote = yield* Layer.build(RemoteDistKv.layer({ endpoints: [third.url, second.url, first.url] }))
    return { first: first.kv, second: second.kv, remote: Context.get(remote, DistKv) }
  })
}) {}

/** Builds the layer at its first use, outside of any test, and closes it after the file's last test. */
const shared = <A, E>(layer: Layer.Layer<A, E>): Effect.Effect<Context.Context<A>> => {
  const runtime = ManagedRuntime.make(Layer.provide(layer, Layer.succeed(References.MinimumLogLevel, "Error")))
  afterAll(() => runtime.dispose())
  return Effect.promise(() => runtime.context())
}

/** Call it once, at the top of a file. The file's tests share the stores, so each needs a `freshPrefix`. */
export const stores = (): readonly [memory: Store, real: Store, remote: Store] => {
  const memory = Layer.effect(DistKv, Effect.map(shared(DistKvLayer.memory), Context.get(DistKv)))
  const nodes = shared(Layer.effect(RealNodes, RealNodes.make))
  const real = (name: keyof RealNodes["Service"]) =>
    Layer.effect(DistKv, Effect.map(nodes, (context) => Context.get(context, RealNodes)[name]))
  return [
    { name: "a node in memory", layer: memory, other: memory },
    { name: "real nodes", layer: real("second"), other: real("first") },
    { name: "a remote client", layer: real("remote"), other: real("first") }
  ]
}

let prefixes = 0

/** A prefix that no other test has. */
export const freshPrefix = (): string => `test${++prefixes}/`
