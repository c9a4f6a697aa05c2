/** Tests the laws of `DistKv` on a node with SSH and disk, and on clients of it over frames and over HTTP. */
import { RemoteDistKv } from "@distkv/client"
import { DistKv } from "@distkv/core"
import { HttpServer, ServerLayer } from "@distkv/server"
import { distKvLaws } from "@distkv/simulator"
import { assert, layer } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { temporaryDirectory } from "../process/TestNode.ts"

const drawn = { host: "127.0.0.1", port: 0 }

class OverFrames extends Context.Service<OverFrames, DistKv["Service"]>()("test/OverFrames") {}
class OverHttp extends Context.Service<OverHttp, DistKv["Service"]>()("test/OverHttp") {}

const remote = Layer.unwrap(Effect.map(HttpServer, ({ url }) =>
  Layer.merge(
    Layer.provide(Layer.effect(OverFrames, DistKv), RemoteDistKv.layer({ endpoints: [url] })),
    Layer.provide(Layer.effect(OverHttp, DistKv), RemoteDistKv.layer({ endpoints: [url], webSocket: false }))
  )))

const node = remote.pipe(
  Layer.provideMerge(
    Layer.unwrap(
      Effect.map(
        temporaryDirectory,
        (dataDir) =>
          ServerLayer.layer({ dataDir, raft: drawn, http: drawn, bootstrap: true, electionTimeout: 300, heartbeat: 60 })
      )
    )
  )
)

const emptied = (kv: DistKv["Service"], check: (kv: DistKv["Service"]) => Effect.Effect<void, unknown>) =>
  Effect.andThen(kv.deleteRange({ all: true }), check(kv))

layer(node, { timeout: 60_000, excludeTestServices: true })("a store that is used again", (it) => {
  for (const { check, name } of distKvLaws) {
    it.effect(`on disk: ${name}`, () => Effect.flatMap(DistKv, (kv) => emptied(kv, check)), 60_000)
    it.effect(`over frames: ${name}`, () => Effect.flatMap(OverFrames, (kv) => emptied(kv, check)), 60_000)
    it.effect(`over HTTP: ${name}`, () => Effect.flatMap(OverHttp, (kv) => emptied(kv, check)), 60_000)
  }

  it.effect("a remote client cannot make a node join, and ends with its scope", () =>
    Effect.gen(function*() {
      const { url } = yield* HttpServer
      const kv = yield* Effect.provide(DistKv, RemoteDistKv.layer({ endpoints: [url] }))
      yield* kv.stopped
      assert.strictEqual((yield* Effect.flip(kv.get("a")))._tag, "Shutdown")
      assert.strictEqual((yield* Effect.flip(kv.join("127.0.0.1:1")))._tag, "InvalidRequest")
    }))
})
