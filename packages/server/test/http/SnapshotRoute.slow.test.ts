import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Stream } from "effect"
import { fakeService, FakeStore } from "./FakeDistKv.ts"
import { serving } from "./Harness.ts"
import { head, open } from "./RawClient.ts"

describe("a copy of the store", () => {
  it.live("may take longer to build than other calls may be silent, and the connection serves on", () =>
    Effect.gen(function*() {
      const built = yield* Deferred.make<void>()
      const store = new FakeStore()
      const snapshot = () => Stream.fromEffect(Effect.as(Deferred.await(built), new TextEncoder().encode("a copy")))
      const replaced = { ...fakeService(store), snapshot, get: () => Effect.never }
      yield* serving(({ port }) =>
        Effect.gen(function*() {
          const [copying, silent] = [yield* open(port), yield* open(port)]
          yield* copying.send(head("GET /v1/snapshot", []))
          yield* silent.send(head("GET /v1/kv/k", []))
          // By now the first connection has also been silent for too long.
          yield* silent.end
          assert.isFalse(copying.closed)
          yield* Deferred.succeed(built, undefined)
          yield* copying.until(() => /^HTTP\/1.1 200 .*a copy\r\n0\r\n\r\n$/su.test(copying.text) || undefined)
          yield* copying.send(head("GET /livez", []))
          yield* copying.until(() => copying.text.endsWith("ok\n") || undefined)
        }), { replaced, silenceTimeoutMs: 200 })
    }))

  it.live("a client that pauses gets the rest, although other replies have less time", () => {
    const store = new FakeStore()
    store.put("large", new Uint8Array(8 * 1024 * 1024), store.next())
    const pieces = Array.from({ length: 32 }, () => new Uint8Array(512 * 1024))
    const replaced = { ...fakeService(store), snapshot: () => Stream.fromIterable(pieces) }
    return serving(({ port }) =>
      Effect.gen(function*() {
        const [copying, lazy] = [yield* open(port), yield* open(port)]
        for (const { socket } of [copying, lazy]) socket.pause()
        yield* copying.send(head("GET /v1/snapshot", []))
        // More than the 36 MiB that the buffers of both sockets can grow to.
        yield* lazy.send(head("GET /v1/kv/large", []).repeat(6))
        yield* Effect.callback<void>((resume) => {
          const noticed = setInterval(() => lazy.socket.write("\r\n"), 50)
          lazy.socket.once("close", () => {
            clearInterval(noticed)
            resume(Effect.void)
          })
        })
        copying.socket.resume()
        yield* copying.until(() => copying.text.endsWith("\r\n0\r\n\r\n") || undefined)
        assert.isAbove(copying.text.length, 16 * 1024 * 1024)
      }), { replaced, writeTimeout: "200 millis" })
  })
})
