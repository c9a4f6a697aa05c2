/** The calls for leases of a remote client. */
import { type CallOptions, DistKv, type LeaseId } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect, Fiber, Latch, Queue } from "effect"
import { TestClock } from "effect/testing"
import type { ServerResponse } from "node:http"
import { DistKvClient, RemoteDistKv } from "../src/index.ts"
import { listening } from "./listening.ts"

it.effect("wrong options are refused before a request is sent", () =>
  Effect.gen(function*() {
    const seen: Array<string> = []
    const endpoints = [yield* listening(seen, (_, response) => response.end())]
    yield* DistKv.use(Effect.fnUntraced(function*({ leases }) {
      for (const options of [{ unknown: 1 }, { timeout: "soon" }, null] as unknown as Array<CallOptions>) {
        const calls: Array<Effect.Effect<unknown, { readonly _tag: string }>> = [
          leases.grant({ ttl: 5000 }, options),
          leases.keepAlive(7, options),
          leases.revoke(7, options),
          leases.get(7, options),
          leases.list(options)
        ]
        for (const call of calls) assert.strictEqual((yield* Effect.orDie(Effect.flip(call)))._tag, "InvalidRequest")
      }
    })).pipe(Effect.provide(RemoteDistKv.layer({ endpoints })))
    assert.deepStrictEqual(seen, [])
  }))

it.effect("a keep-alive leaves a stopped node soon enough for a short lease", () =>
  Effect.gen(function*() {
    const asked = yield* Latch.make()
    const stopped = yield* listening([], () => asked.openUnsafe(), true)
    const healthy = yield* listening([], (_, response) => response.end('{"leases":[{"id":"7","ttl":1500}]}'))
    const client = yield* DistKvClient.make({ endpoints: [stopped, healthy] })
    const keepAlive = client.leases.keepAlive([7 as LeaseId], { timeout: 250 })
    const first = yield* Effect.forkChild(keepAlive)
    yield* asked.await
    yield* TestClock.adjust(150)
    assert.deepStrictEqual(yield* Fiber.join(first), [1500])
    // No time passes, so this one cannot have waited for the stopped node.
    assert.deepStrictEqual(yield* keepAlive, [1500])
  }))

it.effect("a keep-alive asks the next node too, and still takes a late answer of the first", () =>
  Effect.gen(function*() {
    const asked = yield* Queue.unbounded<ServerResponse>()
    const seen: Array<Array<string>> = [[], []]
    const node = (own: Array<string>) => listening(own, (_, response) => Queue.offerUnsafe(asked, response), true)
    const endpoints = yield* Effect.forEach(seen, node)
    yield* DistKv.use(Effect.fnUntraced(function*({ leases }) {
      const call = yield* Effect.forkChild(leases.keepAlive(7, { timeout: 10_000 }))
      const first = yield* Queue.take(asked)
      yield* TestClock.adjust(500)
      yield* Queue.take(asked)
      first.end('{"leases":[{"id":"7","ttl":1500}]}')
      assert.deepStrictEqual([yield* Fiber.join(call), seen.map(({ length }) => length)], [{ ttl: 1500 }, [1, 1]])
    })).pipe(Effect.provide(RemoteDistKv.layer({ endpoints, webSocket: false })))
  }))
