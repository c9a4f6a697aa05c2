/** Tokens from their creation to their end, and what they own. */
import { RemoteDistKv } from "@distkv/client"
import { DistKv, Op } from "@distkv/core"
import { seal } from "@distkv/core/internal"
import { assert, describe, it, vi } from "@effect/vitest"
import { Effect, Fiber, Redacted, Stream } from "effect"
import { RateLimit } from "../../src/access/RateLimit.ts"
import { assertProblem } from "../http/Harness.ts"
import { exchange, head, open, type RawConnection } from "../http/RawClient.ts"
import { onGuarded, operator } from "./Guarded.ts"
import { claim } from "./Samples.ts"

const bearer = (token: string): string => `Authorization: Bearer ${token}`

const shows = (connection: RawConnection, text: string) =>
  connection.until(() => connection.text.includes(text) ? true : undefined)

const watching = Effect.fnUntraced(function*(port: number, ...headers: ReadonlyArray<string>) {
  const connection = yield* open(port)
  yield* connection.send(head("GET /v1/watch?prefix=a/", headers))
  yield* shows(connection, "event: started")
  return connection
})

const tagOf = <A, E extends { readonly _tag: string }>(call: Effect.Effect<A, E>) =>
  Effect.match(call, { onFailure: ({ _tag }): string => _tag, onSuccess: () => "ok" })

const fake = (what: "Date" | "performance") =>
  Effect.acquireRelease(Effect.sync(() => vi.useFakeTimers({ toFake: [what] })), () => Effect.sync(vi.useRealTimers))

describe("loopback", () => {
  it.live("needs a token once one has existed", () =>
    onGuarded(function*({ ask, create, port, tokens }) {
      assert.strictEqual(yield* tagOf(tokens.revoke("a")), "NotFound")
      const watch = yield* watching(port, "Authorization: Basic Zm9yOnByb3h5")
      assert.strictEqual((yield* ask("dkv_unknown", "GET /v1/kv")).status, 401)
      assert.strictEqual((yield* ask("dkv_operator_other", "GET /v1/kv")).status, 200)
      const token = yield* create("a", "read")
      yield* shows(watch, '"code":"Unauthorized"')
      for (const line of ["GET /v1/kv", "GET /nothing", "OPTIONS /v1/kv", `GET /v1/kv?token=${token}`]) {
        assertProblem(yield* exchange(port, line), 401, "Unauthorized")
      }
      assert.strictEqual((yield* ask("dkv_operator_other", "GET /v1/kv")).status, 401)
      assert.strictEqual((yield* exchange(port, "GET /v1/kv", [bearer(token), "Host: kv.example"])).status, 200)
      assert.isTrue((yield* tokens.revoke("a")).last)
      const refused = yield* ask(null, "GET /v1/kv")
      assert.strictEqual(refused.status, 401)
      assert.include(refused.text, "trustLoopback")
      assert.isEmpty(yield* tokens.list())
      assert.strictEqual(yield* tagOf(tokens.revoke(seal.name)), "NotFound")
      assert.include((yield* Effect.flip(tokens.create({ name: seal.name, role: "read" }))).message, "reserved")
      assert.strictEqual((yield* ask(yield* create("a", "read"), "GET /v1/kv")).status, 200)
    }))

  it.live("can be trusted, but not its web pages, and a token still has only its own rights", () =>
    onGuarded(function*({ ask, create, port }) {
      const token = yield* create("a", "read")
      assert.strictEqual((yield* ask(null, "PUT /v1/kv/k")).status, 200)
      assert.strictEqual((yield* ask(token, "PUT /v1/kv/k")).status, 403)
      const page = ["Host: kv.example", bearer("dkv_operator_other")]
      assertProblem(yield* exchange(port, "PUT /v1/kv/k", page), 403, "Forbidden")
    }, { trustLoopback: true }))
})

describe("a token", () => {
  it.live("is shown once, and refused with a reason if it cannot be made", () =>
    onGuarded(function*({ ask, clientOf, create, kv, tokens }) {
      const token = yield* create("a", "write", "ä/")
      const rights = { name: "a", role: "write", prefixes: ["ä/"], expiresAt: null } as const
      assert.deepStrictEqual(yield* (yield* clientOf(token)).tokens.whoami(), { ...rights, via: "token" })
      assert.notMatch((yield* ask(operator, "GET /v1/tokens")).text, /[0-9a-f]{64}/)
      assert.isFalse(Buffer.concat(yield* Stream.runCollect(kv.snapshot())).includes(token.slice(4)))
      const statusFor = (more: object) =>
        Effect.map(ask(operator, "POST /v1/tokens", { body: { ...rights, name: "b", ...more } }), (one) => one.status)
      const long = Array.from({ length: 33 }, (_, i) => `${i}`.padEnd(1024, "x"))
      const flaws = [
        ...["", "..", "a b", "x".repeat(65)].map((name) => ({ name })),
        ...[[""], ["\ud800"], ["x".repeat(1025)], long].map((prefixes) => ({ prefixes })),
        ...["2001-01-01T00:00:00Z", "2999-02-30T00:00:00Z", "2999-01-01"].map((expiresAt) => ({ expiresAt })),
        { role: "admin" },
        { prefix: "a/" }
      ]
      for (const flaw of flaws) assert.strictEqual(yield* statusFor(flaw), 400, JSON.stringify(flaw))
      assert.strictEqual(yield* statusFor({ name: "a" }), 409)
      assert.strictEqual(yield* statusFor({ prefixes: long.slice(1) }), 200)
      assert.deepStrictEqual((yield* tokens.list()).map(({ name }) => name), ["a", "b"])
    }))

  it.live("counts for one request, not for its connection", () =>
    onGuarded(function*({ create, port }) {
      const [reader, writer] = [yield* create("r", "read"), yield* create("w", "write")]
      const connection = yield* open(port)
      const statuses = []
      for (const token of [writer, null, `${writer.slice(0, -1)}x`, reader, writer]) {
        yield* connection.send(head("DELETE /v1/kv/k", token === null ? [] : [bearer(token)]))
        statuses.push((yield* connection.reply()).status)
      }
      assert.deepStrictEqual(statuses, [200, 401, 401, 403, 200])
    }))

  it.live("is refused with errors that each client declares", () =>
    onGuarded(function*({ clientOf, create, url }) {
      const reader = yield* create("a", "read", "a/")
      for (const [token, denied] of [[reader, "Forbidden"], ["dkv_unknown", "Unauthorized"]] as const) {
        const client = yield* clientOf(token)
        assert.strictEqual(yield* tagOf(client.get("b")), "Forbidden")
        assert.strictEqual(yield* tagOf(client.tokens.list()), denied)
        const watch = Effect.flatMap(DistKv, (kv) => Stream.runDrain(kv.watch({ key: "b" })))
        const error = yield* Effect.flip(Effect.provide(watch, RemoteDistKv.layer({ endpoints: [url], token })))
        assert.strictEqual(error._tag === "InvalidRequest" && error.denied, denied)
      }
    }))

  it.live("may read an empty batch over HTTP with any consistency, whatever its prefixes", () =>
    onGuarded(function*({ create, kv, url }) {
      const client = RemoteDistKv.layer({ endpoints: [url], token: yield* create("a", "read", "a/"), webSocket: false })
      const { revision } = yield* kv.set("a/", "x")
      for (const consistency of ["linearizable", "stale"] as const) {
        const read = yield* Effect.provide(DistKv.use((remote) => remote.getMany([], { consistency })), client)
        assert.deepStrictEqual(read, { entries: [], revision, consistency })
      }
    }))
})

describe("the end of a token", () => {
  it.live("ends its watches, waiting reads and lock requests, and writes whose body is late", () =>
    onGuarded(function*({ ask, clientOf, create, kv, port, tokens }) {
      const token = yield* create("a", "write", "a/", "lock/")
      const watch = yield* watching(port, bearer(token))
      yield* kv.lock("l")
      const { id: lease } = yield* (yield* clientOf(token)).leases.grant({ ttl: "1 hour" })
      const waiter = yield* Effect.forkChild(ask(token, "POST /v1/locks/l", { body: { lease, wait: "60s" } }))
      const { revision } = yield* kv.list({ minRevision: 3, timeout: "60 seconds" })
      const reads = yield* Effect.forEach(
        ["/v1/kv/a/secret?", "/v1/kv?prefix=a/&"],
        (target) => Effect.forkChild(ask(token, `GET ${target}minRevision=${revision + 1}&timeout=60s`))
      )
      while ((yield* kv.metrics).readsPending < 2) yield* Effect.sleep(5)
      const slow = yield* open(port)
      yield* slow.send(head("PUT /v1/kv/a/late", [bearer(token), "Content-Length: 1", "Expect: 100-continue"]))
      yield* shows(slow, "100 Continue")

      yield* tokens.revoke("a")
      yield* kv.set("a/secret", "v")
      yield* slow.send("v")
      for (const connection of [watch, slow]) yield* shows(connection, "the token a was revoked")
      assert.notInclude(watch.text, "a/secret")
      for (const fiber of [waiter, ...reads]) assert.strictEqual((yield* Fiber.join(fiber)).status, 401)
      assert.strictEqual(yield* tagOf(kv.get("a/late")), "KeyNotFound")
    }))

  it.live("comes at its date, also for an idle watch, and does not open loopback", () =>
    onGuarded(function*({ ask, port, tokens }) {
      const expiresAt = new Date(Date.now() + 3_600_000)
      const token = Redacted.value((yield* tokens.create({ name: "a", role: "read", expiresAt })).token)
      const watch = yield* watching(port, bearer(token))
      const clock = yield* fake("Date")
      clock.setSystemTime(expiresAt.getTime() - 1)
      assert.strictEqual((yield* ask(token, "GET /v1/kv")).status, 200)
      clock.setSystemTime(expiresAt)
      yield* shows(watch, "the token a expired")
      for (const given of [token, null]) assert.strictEqual((yield* ask(given, "GET /v1/kv")).status, 401)
    }))
})

describe("to other tokens, admins apart", () => {
  it.live("a lease does not exist, even under the owner's old name", () =>
    onGuarded(function*({ ask, clientOf, create, kv, tokens }) {
      const owner = yield* clientOf(yield* create("a", "write", "a/"))
      const { id, ttl } = yield* owner.leases.grant({ ttl: "1 hour" })
      const embedded = yield* kv.leases.grant({ ttl: "1 hour" })
      yield* owner.set("a/k", "v", { lease: id })
      assert.deepStrictEqual(yield* owner.leases.list(), [{ id, ttl }])
      assert.deepStrictEqual(yield* owner.leases.keepAlive([embedded.id, id]), [null, ttl])
      assert.deepStrictEqual((yield* owner.leases.get(id)).keys, ["a/k"])
      yield* kv.set("b", "v", { lease: id })
      assert.strictEqual(yield* tagOf(owner.leases.get(id)), "Forbidden")
      yield* tokens.revoke("a")
      const other = yield* create("a", "write")
      for (const lease of [id, embedded.id]) {
        const replies = yield* Effect.all([
          ask(other, `GET /v1/leases/${lease}`),
          ask(other, `DELETE /v1/leases/${lease}`),
          ask(other, `POST /v1/leases/${lease}/keepalive`),
          ask(other, `PUT /v1/kv/k?lease=${lease}`),
          ask(other, "POST /v1/txn", { body: { then: [{ set: { key: "k", value: "", lease } }] } }),
          ask(other, "POST /v1/txn", { body: { claim: { ...claim, queue: "q", lease } } }),
          ask(other, "POST /v1/locks/l", { body: { lease } }),
          ask(other, "POST /v1/elections/e", { body: { lease, value: "" } })
        ])
        for (const { text } of replies) assert.include(text, '"code":"LeaseNotFound"')
      }
      assert.strictEqual((yield* (yield* clientOf(operator)).leases.revoke(id)).deleted, 2)
    }))

  it.live("a session does not exist, so they can neither read nor use up its numbers", () =>
    onGuarded(function*({ clientOf, create }) {
      const owner = yield* clientOf(yield* create("a", "write"))
      const other = yield* clientOf(yield* create("b", "write"))
      const { session } = yield* owner.openSession()
      const once = { idempotencyKey: { session, sequence: 1 } }
      const tags = yield* Effect.all([
        tagOf(other.set("k", "v", once)),
        tagOf(other.delete("k", once)),
        tagOf(other.deleteRange({ prefix: "k", ...once })),
        tagOf(other.txn({ then: [Op.delete("k")] }, once)),
        tagOf(other.outcome(session, 1))
      ])
      assert.deepStrictEqual(new Set(tags), new Set(["SessionExpired"]))
      assert.deepStrictEqual(yield* owner.set("k", "v", once), yield* owner.set("k", "v", once))
      assert.strictEqual((yield* (yield* clientOf(operator)).outcome(session, 1))._tag, "Applied")
    }))
})

describe("the limit of requests per second", () => {
  it("lets its rate pass, and saves up no more than a second", () => {
    const passed = (everyMs: number) => {
      const limit = new RateLimit(100)
      return Array.from({ length: 10_000 / everyMs }, (_, i) => limit.take(1e6 + i * everyMs)).filter((ms) => ms === 0)
    }
    assert.lengthOf(passed(10), 1000)
    assert.lengthOf(passed(5), 1099)
  })

  it.live("counts each token by itself, and neither the operator nor health checks", () =>
    onGuarded(function*({ create, port }) {
      const tokens = [yield* create("a", "read"), yield* create("b", "admin")]
      const clock = yield* fake("performance")
      const call = (token: string, path = "/v1/whoami") => exchange(port, `GET ${path}`, [bearer(token)])
      for (const token of tokens) {
        for (let i = 0; i < 4; i++) assert.strictEqual((yield* call(token)).status, 200)
        assertProblem(yield* call(token), 429, "Overloaded")
        assert.strictEqual((yield* call(token, "/livez")).status, 200)
      }
      for (let i = 0; i < 5; i++) assert.strictEqual((yield* call(operator)).status, 200)
      clock.advanceTimersByTime(250)
      for (const token of tokens) assert.strictEqual((yield* call(token)).status, 200)
    }, { rateLimit: 4 }))
})
