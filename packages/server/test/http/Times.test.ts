import { assert, it } from "@effect/vitest"
import { Duration, Effect, Layer } from "effect"
import { HttpServer } from "../../src/HttpServer.ts"
import { fakeLayer, FakeStore } from "./FakeDistKv.ts"
import type { Setup } from "./Harness.ts"

const start = (options: Setup) =>
  Effect.scoped(Layer.build(
    HttpServer.layerBound({ port: 0, trustLoopback: true, ...options }).pipe(Layer.provide(fakeLayer(new FakeStore())))
  ))

const refused: ReadonlyArray<Setup> = [
  { writeTimeout: 0 },
  { writeTimeout: Number.NaN },
  { writeTimeout: -1 },
  { writeTimeout: "30 days" },
  { writeTimeout: Duration.infinity },
  { writeTimeout: 2 ** 31 - 1 },
  { drainTimeout: Number.NaN },
  { drainTimeout: "-1 seconds" },
  { headersTimeoutMs: 2 ** 31 },
  { headersTimeoutMs: 0.5 },
  { requestTimeoutMs: Infinity },
  { requestTimeoutMs: Number.NaN },
  { idleTimeoutMs: -1 }
]

it.live("a time that no timer can wait for is refused, by its name", () =>
  Effect.gen(function*() {
    for (const options of refused) {
      const error = yield* Effect.flip(start(options))
      assert.strictEqual(error._tag, "InvalidRequest", JSON.stringify(options))
      assert.include(error.message, Object.keys(options).join())
    }
    yield* start({ writeTimeout: "24d", drainTimeout: Duration.infinity, idleTimeoutMs: 0 })
  }))
