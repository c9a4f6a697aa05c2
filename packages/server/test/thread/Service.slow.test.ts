/** A node in its own thread has the services of one that is not. */
import { DistKv, isStorageFailed } from "@distkv/core"
import { isFull } from "@distkv/harness"
import { HttpServer, ServerLayer } from "@distkv/server"
import { distKvLaws } from "@distkv/simulator"
import { SshTransport } from "@distkv/transport-ssh"
import { assert, layer } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Logger, Option, References, Stream, Tracer } from "effect"
import * as fs from "node:fs"
import * as net from "node:net"
import * as path from "node:path"
import { HttpListener } from "../../src/http/listener/HttpListener.ts"
import { until } from "../network/ReachableNode.ts"
import { temporaryDirectory } from "../process/TestNode.ts"
import { portOf } from "../replicas/Replicas.ts"
import { blockDuring, inThread } from "./Threads.ts"

class DataDir extends Context.Service<DataDir, string>()("test/DataDir") {}

const lines: Array<{ readonly level: string; readonly text: string; readonly annotations: object }> = []
const logger = Logger.make(({ fiber, logLevel, message }) => {
  lines.push({ level: logLevel, text: String(message), annotations: fiber.getRef(References.CurrentLogAnnotations) })
})
const spans: Array<Tracer.NativeSpan> = []
const tracer = Tracer.make({ span: (options) => spans[spans.push(new Tracer.NativeSpan(options)) - 1]! })

const node = Layer.unwrap(
  Effect.map(
    DataDir,
    (dataDir) => ServerLayer.layer({ ...inThread(dataDir), nodeId: "ada", storage: { segmentBytes: 1024 * 1024 } })
  )
).pipe(
  Layer.provideMerge(Layer.effect(DataDir, temporaryDirectory)),
  Layer.provide([
    Logger.layer([logger]),
    Layer.succeed(References.MinimumLogLevel, "Debug"),
    Layer.succeed(References.CurrentLogAnnotations, { service: "shop" }),
    Layer.succeed(Tracer.Tracer, tracer)
  ])
)

layer(node, { timeout: 60_000, excludeTestServices: true })("a node in its own thread", (it) => {
  // The frames have their own tests of all laws, so the short run takes every fifth.
  for (const [index, { check, name }] of distKvLaws.entries()) {
    it.effect.runIf(isFull || index % 5 === 0)(
      name,
      () => DistKv.use((kv) => Effect.andThen(kv.deleteRange({ all: true }), check(kv))),
      60_000
    )
  }

  it.effect("logs to the service's logger, with levels and annotations", () =>
    Effect.sync(() => {
      const own = lines.find(({ annotations }) => "node" in annotations)
      assert.deepStrictEqual([own?.level, own?.annotations], ["Debug", { service: "shop", node: "ada" }])
      assert.strictEqual(lines.find(({ text }) => text.startsWith("listening for peers"))?.level, "Info")
    }))

  it.effect("continues the caller's trace", () =>
    Effect.gen(function*() {
      yield* DistKv.use((kv) => kv.set("traced", "1")).pipe(Effect.withSpan("caller"), Effect.withTracer(tracer))
      const findEnded = () => spans.find(({ name, status }) => name === "distkv.commit" && status._tag === "Ended")
      yield* until("the span of the commit", () => findEnded() !== undefined)
      const commit = findEnded()!
      assert.strictEqual(commit.traceId, spans.find(({ name }) => name === "caller")?.traceId)
      assert.strictEqual(commit.attributes.get("distkv.node.id"), "ada")
      assert.include(spans, Option.getOrUndefined(commit.parent))
    }))

  it.effect("has the controls of its transport and its listener", () =>
    Effect.gen(function*() {
      const { reload, stats } = yield* SshTransport
      const listener = yield* HttpListener
      const port = portOf((yield* DistKv.use((kv) => kv.status)).address)
      assert.strictEqual(stats().unauthenticated, 0)
      yield* Effect.acquireRelease(
        Effect.sync(() => net.connect(port, "127.0.0.1")),
        (socket) => Effect.sync(() => socket.destroy())
      )
      yield* until("the connection to be counted", () => stats().unauthenticated === 1)
      yield* Effect.andThen(reload, listener.reload)
      assert.strictEqual(listener.url, (yield* HttpServer).url)
      assert.throws(() => listener.server, /in another thread/)
    }))

  it.effect("keeps only a few changes for a watch whose service is blocked", () =>
    Effect.gen(function*() {
      const kv = yield* DistKv
      const { revision } = yield* kv.set("flood", "first")
      let received = 0
      const watch = Stream.runForEach(kv.watch({ key: "flood" }, { sinceRevision: revision }), () =>
        Effect.sync(() => received++))
      const ended = yield* Effect.forkChild(Effect.flip(watch))
      yield* until("the first change", () =>
        received > 0)
      yield* blockDuring("flood", (yield* HttpServer).url)
      // The watch has stayed behind in the history. Its changes did not wait in memory.
      assert.strictEqual((yield* Fiber.join(ended))._tag, "Compacted")
      assert.isBelow(received, 64)
    }))

  it.effect.runIf(isFull)(
    "keeps its directory locked, and a second start fails with the node's own error",
    () =>
      Effect.gen(function*() {
        const dataDir = yield* DataDir
        const error = yield* Effect.flip(Layer.build(ServerLayer.layer(inThread(dataDir))))
        assert.strictEqual(error._tag, "AlreadyOpened")
        assert.include(error.message, `${dataDir} is in use`)
      })
  )

  it.effect("drains its HTTP interface", () =>
    Effect.gen(function*() {
      const { drain, url } = yield* HttpServer
      assert.isTrue((yield* Effect.promise(() => fetch(`${url}/livez`, { method: "HEAD" }))).ok)
      yield* drain
      yield* Effect.flip(Effect.tryPromise(() => fetch(`${url}/livez`)))
    }))

  it.effect("stops with the failure of its storage", () =>
    Effect.gen(function*() {
      const kv = yield* DistKv
      fs.rmSync(path.join(yield* DataDir, "log"), { recursive: true })
      yield* Effect.flip(Effect.replicateEffect(kv.set("large", new Uint8Array(1024 * 1024)), 64))
      const error = yield* Effect.flip(kv.stopped)
      assert.isTrue(isStorageFailed(error))
      assert.include(error.message, "ENOENT")
    }))
})
