/** The choice of a node over real connections. */
import { DistKv, NoLeader, OutcomeUnknown } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Logger, Queue } from "effect"
import { TestClock } from "effect/testing"
import type { ServerResponse } from "node:http"
import { problemOf } from "../src/contract/Problem.ts"
import { orderEndpoints } from "../src/failover/Pick.ts"
import { DistKvClient, RemoteDistKv } from "../src/index.ts"
import { listening } from "./listening.ts"

for (const error of [new NoLeader({ message: "cut off" }), new OutcomeUnknown({ message: "cut off" })]) {
  it.effect(`after ${error._tag} at the deadline, the next call goes to another node`, () =>
    Effect.gen(function*() {
      const { body, status } = problemOf(error)
      const asked = yield* Queue.unbounded<ServerResponse>()
      const cutOff = yield* listening([], (_, response) => Queue.offerUnsafe(asked, response))
      const healthy = yield* listening([], (_, response) => response.end('{"revision":"2","deleted":1}'))
      yield* Queue.take(asked).pipe(
        Effect.tap(TestClock.adjust("1 minute")),
        Effect.map((response) => response.writeHead(status).end(body)),
        Effect.forever,
        Effect.forkScoped
      )
      const client = yield* DistKvClient.make({ endpoints: [cutOff, healthy] })
      const revoke = client.leases.revoke(7, { timeout: "1 minute" })
      assert.strictEqual((yield* Effect.flip(revoke))._tag, error._tag)
      assert.strictEqual((yield* revoke).deleted, 1)
    }))
}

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
