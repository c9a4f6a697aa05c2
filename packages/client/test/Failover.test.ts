/** The choice of a node over real connections. */
import { DistKv } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Logger } from "effect"
import { orderEndpoints } from "../src/failover/Pick.ts"
import { RemoteDistKv } from "../src/index.ts"
import { listening } from "./listening.ts"

it.live("a backup begins at an endpoint that answers", () =>
  Effect.gen(function*() {
    const [stopped, healthy] = [yield* listening([], () => undefined, true), yield* listening([], () => undefined)]
    const endpoints = yield* orderEndpoints({ endpoints: [stopped, healthy] }, 60_000)
    assert.deepStrictEqual(endpoints.map(({ url }) => url), [healthy, stopped])
  }))

it.live("a client that gets no WebSocket uses HTTP, and says so once", () =>
  Effect.gen(function*() {
    const node = listening([], (_, response) => response.end('{"compactRevision":"1"}'))
    const endpoints = yield* Effect.all([node, node])
    const logged: Array<unknown> = []
    yield* DistKv.use((kv) => Effect.replicateEffect(kv.compact(1, { timeout: "1 minute" }), 5)).pipe(
      Effect.provide(Layer.provide(
        RemoteDistKv.layer({ endpoints }),
        Logger.layer([Logger.make(({ message }) => void logged.push(message))])
      ))
    )
    assert.strictEqual(logged.length, 1)
    assert.include(String(logged[0]), "uses HTTP")
  }))
