/** A node that uses up the deadline of a call is not asked first again. */
import { NoLeader, OutcomeUnknown } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect, Queue } from "effect"
import { TestClock } from "effect/testing"
import type { ServerResponse } from "node:http"
import { problemOf } from "../src/contract/Problem.ts"
import { DistKvClient } from "../src/index.ts"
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
