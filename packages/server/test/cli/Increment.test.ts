/** `distkv increment` and `POST /v1/increment`, against a node in memory. */
import { DistKv } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { HttpServer } from "../../src/HttpServer.ts"
import { jsonOf, onNode } from "../http/Harness.ts"
import { runInProcess } from "./InProcess.ts"

it.live("the command prints the new value", () =>
  onNode(() =>
    Effect.gen(function*() {
      const { url } = yield* HttpServer
      const run = (...args: ReadonlyArray<string>) => runInProcess(["increment", "--endpoint", url, "n", ...args])
      assert.include(yield* run(), { status: 0, stdout: "1\n" })
      assert.include(yield* run("--by", "-3"), { status: 0, stdout: "-2\n" })
      assert.include(JSON.parse((yield* run("--window", "1h", "--json")).stdout), { value: -1, endsInMs: 3_600_000 })
      assert.include((yield* run("--by", "1.5")).stderr, "a whole number")
      yield* (yield* DistKv).set("n", "x")
      assert.include((yield* run()).stderr, "is not a safe integer")
    })
  ))

it.live("the route counts a repeated request once, and refuses mistakes", () =>
  onNode((ask) =>
    Effect.gen(function*() {
      const post = (body: object, ...headers: ReadonlyArray<string>) =>
        ask("POST /v1/increment", ["Content-Type: application/json", ...headers], JSON.stringify(body))
      const { session } = yield* (yield* DistKv).openSession()
      for (let i = 0; i < 2; i++) {
        const reply = yield* post({ key: "n", by: -2, window: "1h" }, `Idempotency-Key: ${session}:1`)
        const revision = reply.headers.get("distkv-revision")
        assert.deepStrictEqual(jsonOf(reply), { value: -2, endsInMs: 3_600_000, revision })
      }
      for (const mistake of [{ key: "" }, { by: 0.5 }, { by: -Number.MAX_SAFE_INTEGER }, { window: 0 }, { ttl: 1 }]) {
        assert.strictEqual((yield* post({ key: "n", ...mistake })).status, 400)
      }
      assert.include(jsonOf(yield* post({ key: "n" })), { value: -1 })
    })
  ))
