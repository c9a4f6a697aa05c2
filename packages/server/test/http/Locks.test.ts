/** The routes of locks and elections, on a node in memory. */
import { DistKv, type ServiceError } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect, Fiber, Option, type Scope } from "effect"
import { HttpServer } from "../../src/HttpServer.ts"
import { type Ask, assertProblem, fetchText, jsonOf, onNode } from "./Harness.ts"

interface Calls {
  readonly kv: DistKv["Service"]
  readonly ask: Ask
  readonly post: (path: string, body: object) => ReturnType<Ask>
}

/** The store is at revision 1, and has the leases 10, 11 and 12. */
const withLeases = (body: (calls: Calls) => Effect.fn.Return<void, ServiceError, Scope.Scope | HttpServer>) => () =>
  onNode((ask) =>
    Effect.scoped(Effect.gen(function*() {
      const kv = yield* DistKv
      for (const id of [10, 11, 12]) yield* kv.leases.grant({ id, ttl: "1 hour" })
      const post = (path: string, json: object) =>
        ask(`POST /v1/${path}`, ["Content-Type: application/json"], JSON.stringify(json))
      yield* body({ kv, ask, post })
    }))
  )

const reached = (kv: DistKv["Service"], minRevision: number) => kv.list({ minRevision, timeout: "1 minute" })

it.live(
  "a lease keeps its place after 408, and gets the lock in its turn",
  withLeases(function*({ ask, kv, post }) {
    const path = "locks/j%2F%C3%A4%2525"
    const first = { key: "lock/j/ä%25/a", lease: "10", token: "2" }
    const second = { key: "lock/j/ä%25/b", lease: "11", token: "3" }
    for (const lease of ["10", 10]) assert.deepStrictEqual(jsonOf(yield* post(path, { lease })), first)
    assert.isTrue(Option.isNone(yield* kv.tryLock("j/ä%25")))
    assertProblem(
      yield* post(path, { lease: 11, wait: "20ms", holder: { host: "web-1", pid: 7 } }),
      408,
      "LockTimeout",
      null
    )
    const queue = JSON.parse(JSON.stringify(jsonOf(yield* ask(`GET /v1/${path}`))))
    const [asked, askedLater] = [...queue.holders, ...queue.waiters].map(({ holder }) => holder.requestedAt)
    assert.isAtMost(Date.parse(asked), Date.parse(askedLater))
    assert.deepStrictEqual(queue, {
      revision: "3",
      holders: [{ ...first, holder: { host: "127.0.0.1", requestedAt: asked } }],
      waiters: [{ ...second, holder: { host: "web-1", pid: 7, requestedAt: askedLater } }]
    })
    assertProblem(yield* post(path, { lease: 12, wait: "0s" }), 408, "LockTimeout", null)
    const waiting = yield* Effect.forkScoped(post(path, { lease: 11, wait: "60s" }))
    for (const deleted of [true, false]) {
      assert.deepStrictEqual(jsonOf(yield* ask(`DELETE /v1/${path}?lease=10`)), { revision: "5", deleted })
    }
    assert.deepStrictEqual(jsonOf(yield* Fiber.join(waiting)), second)
  })
)

it.live(
  "a wait for a permit ends with its lease, or with the server",
  withLeases(function*({ ask, kv, post }) {
    yield* kv.lock("s", { permits: 2 })
    const take = (lease: number) => post("locks/s", { lease, permits: 2, wait: "60s" })
    jsonOf(yield* take(10))
    const [revoked, closed] = [yield* Effect.forkScoped(take(11)), yield* Effect.forkScoped(take(12))]
    yield* reached(kv, 5)
    assert.propertyVal(jsonOf(yield* ask("GET /v1/locks/s")).holders, "length", 2)
    yield* kv.leases.revoke(11)
    assertProblem(yield* Fiber.join(revoked), 409, "LockLost", null)
    assertProblem(yield* take(11), 404, "LeaseNotFound")
    yield* (yield* HttpServer).drain
    assertProblem(yield* Fiber.join(closed), 503, "Shutdown")
  })
)

it.live(
  "a lease that leaves a semaphore takes its description with it",
  withLeases(function*({ ask, kv, post }) {
    jsonOf(yield* post("locks/s", { lease: 10, permits: 2, holder: { pid: 7 } }))
    assert.include(JSON.parse((yield* ask("GET /v1/locks/s")).body).holders[0].holder, { host: "127.0.0.1", pid: 7 })
    jsonOf(yield* ask("DELETE /v1/locks/s?lease=10"))
    assert.isEmpty((yield* kv.list()).entries)
  })
)

it.live(
  "bad requests for locks and elections are refused",
  withLeases(function*({ ask, kv, post }) {
    yield* kv.set("lock/l/c", "an older entry without a lease")
    jsonOf(yield* post("locks/l", { lease: 10 }))
    const refused = [
      ...[{ lease: "x" }, { wait: "61s" }, { wait: -1 }, { permits: 0 }, { permits: 2 }, { lease: 12 }, { ttl: 5 }].map(
        (fields) => post("locks/l", { lease: 10, ...fields })
      ),
      post(`locks/${"x".repeat(1001)}`, { lease: 10 }),
      post("elections/e", { lease: 10, value: "not base64!" }),
      ...["", "?lease=0", "?lease=9999999999999999"].map((query) => ask(`DELETE /v1/locks/l${query}`)),
      ...["%ff", "e?other=1"].map((rest) => ask(`GET /v1/elections/${rest}`))
    ]
    for (const request of refused) assertProblem(yield* request, 400, "InvalidRequest")
    assert.isFalse(jsonOf(yield* ask("DELETE /v1/locks/l?lease=12")).deleted)
  })
)

it.live(
  "an election can be read and observed",
  withLeases(function*({ ask, post }) {
    const { drain, url } = yield* HttpServer
    const stream = yield* Effect.promise(() =>
      fetch(`${url}/v1/elections/e`, { headers: { accept: "text/event-stream" } })
    )
    const reader = stream.body!.pipeThrough(new TextDecoderStream()).getReader()
    let text = ""
    const readUntil = (part: string) =>
      Effect.promise(async () => {
        while (!text.includes(part)) text += (await reader.read()).value ?? assert.fail(text)
      })
    for (const value of ["YQ==", "Yg=="]) {
      assert.strictEqual(jsonOf(yield* post("elections/e", { lease: 10, value })).token, "2")
    }
    assertProblem(yield* post("elections/e", { lease: 11, value: "Yw==", wait: 0 }), 408, "LockTimeout", null)
    jsonOf(yield* ask("DELETE /v1/elections/e?lease=10"))
    assert.deepStrictEqual(JSON.parse(yield* fetchText(`${url}/v1/elections/e`)), {
      leader: { key: "election/e/b", lease: "11", token: "4", value: "Yw==" }
    })
    yield* readUntil("Yw==")
    yield* drain
    yield* readUntil("event: failed")
    const seen = [...text.matchAll(/event: leader\ndata: (.*)/g)].map(([, data]) => JSON.parse(data!).leader?.value)
    assert.deepStrictEqual(seen, [undefined, "YQ==", "Yg==", "Yw=="])
  })
)
