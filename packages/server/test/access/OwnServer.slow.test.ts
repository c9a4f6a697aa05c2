/** An `HttpServer` that a user builds over some `DistKv`, and the tokens of the node behind it. */
import { DistKvClient, RemoteDistKv } from "@distkv/client"
import { type AccessRole, awaitReady, DistKv, DistKvLayer } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Fiber, Latch, Layer, Redacted, Scope, Stream } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { HttpServer, ServerLayer } from "../../src/index.ts"
import { logInto } from "../network/ReachableNode.ts"
import { startNode, temporaryDirectory } from "../process/TestNode.ts"
import { anyPort, makeGroup, once } from "../replicas/Replicas.ts"
import { inThread } from "../thread/Threads.ts"
import { operator, send } from "./Guarded.ts"

type Service = DistKv["Service"]

const limitMs = 180_000
const timeout = "60 seconds"

const copyMembers = (kv: Service): Service => Object.fromEntries(Object.entries(kv)) as Service

const wrappers: Readonly<Record<string, (kv: Service) => Service>> = {
  "the service itself": (kv) => kv,
  "a spread": (kv) => ({ ...kv }),
  "a copy of each member": copyMembers,
  "a Proxy": (kv) =>
    new Proxy({} as Service, { get: (_, name) => typeof name === "string" ? kv[name as "get"] : undefined })
}

const connect = (url: string, token?: string) =>
  Effect.map(Layer.build(Layer.fresh(RemoteDistKv.layer({ endpoints: [url], token }))), Context.get(DistKv))

const serve = Effect.fnUntraced(function*(kv: Service, trustLoopback = false) {
  const logged: Array<string> = []
  const options = { ...anyPort, trustLoopback, drainTimeout: 0, etcd: true, operatorToken: Redacted.make(operator) }
  const layer = Layer.provide(HttpServer.layerBound(options), [Layer.succeed(DistKv, kv), logInto(logged)])
  const { url } = Context.get(yield* Layer.build(Layer.fresh(layer)), HttpServer)
  const { tokens } = yield* DistKvClient.make({ endpoints: [url], token: operator })
  return {
    logged,
    clientOf: (token?: string) => connect(url, token),
    tokens,
    create: (name: string, role: AccessRole, ...prefixes: ReadonlyArray<string>) =>
      Effect.map(tokens.create({ name, role, prefixes }, { timeout }), ({ token }) => Redacted.value(token)),
    /** The status, or 0 if the connection ends. */
    ask: (token: string | null, line: string, body?: unknown) =>
      Effect.match(send(url, token, line, { body }), { onFailure: () => 0, onSuccess: ({ status }) => status })
  }
})

const startOne = Effect.fnUntraced(function*(thread: boolean) {
  const layer = ServerLayer.layer({ ...inThread(yield* temporaryDirectory), thread, trustLoopback: true })
  const services = yield* Layer.build(Layer.provide(layer, logInto([])))
  yield* Effect.provide(awaitReady({ timeout }), services)
  const { tokens } = yield* DistKvClient.make({ endpoints: [Context.get(services, HttpServer).url] })
  return { kv: Context.get(services, DistKv), tokens }
})

const startInMemory = Effect.map(
  Layer.build(Layer.fresh(Layer.provide(DistKvLayer.memory, logInto([])))),
  Context.get(DistKv)
)

describe.each([false, true])("with thread: %s", (thread) => {
  // fails-with: threads-hide-tokens
  it.live.each(Object.keys(wrappers))(
    "over %s, it serves loopback until there is a token",
    (name) =>
      Effect.gen(function*() {
        const { kv, tokens } = yield* startOne(thread)
        const { ask, clientOf } = yield* serve(wrappers[name]!(kv))
        const anonymous = yield* clientOf()
        yield* anonymous.set("shop/open", "yes", { timeout })
        assert.strictEqual(yield* ask(null, "PUT /v1/kv/payroll", 1), 200)
        assert.strictEqual(yield* ask(null, "POST /v3/kv/range", { key: btoa("payroll") }), 200)

        const { token } = yield* tokens.create({ name: "shop", role: "read", prefixes: ["shop/"] }, { timeout })
        for (const line of ["GET /v1/kv/payroll", "DELETE /v1/kv/payroll", "GET /metrics", "GET /dashboard/counters"]) {
          assert.strictEqual(yield* ask(null, line), 401, line)
        }
        assert.isAtLeast(yield* ask(null, "POST /v3/kv/range", { key: btoa("payroll") }), 400)
        assert.match((yield* Effect.flip(anonymous.get("payroll", { timeout }))).message, /needs a token/)
        const shop = Redacted.value(token)
        assert.strictEqual(yield* ask(shop, "GET /v1/kv/shop/open"), 200)
        assert.strictEqual(yield* ask(shop, "GET /v1/kv/payroll"), 403)
        assert.strictEqual(yield* ask(shop, "PUT /v1/kv/shop/open", 1), 403)

        yield* tokens.revoke("shop", { timeout })
        assert.strictEqual(yield* ask(shop, "GET /v1/kv/shop/open"), 401)
        assert.strictEqual(yield* ask(null, "GET /v1/kv/payroll"), 401)
      }),
    limitMs
  )

  // fails-with: threads-check-no-owner
  it.live(
    "a token's calls pass through the wrapper, and reach only its own leases and sessions",
    () =>
      Effect.gen(function*() {
        const { kv } = yield* startOne(thread)
        const written: Array<string> = []
        const set =
          ((...args: Parameters<Service["set"]>) => (written.push(args[0]), kv.set(...args))) as Service["set"]
        const { clientOf, create, tokens } = yield* serve({ ...copyMembers(kv), set })
        const shop = yield* clientOf(yield* create("shop", "write", "shop/"))
        const other = yield* clientOf(yield* create("other", "write"))
        const { id } = yield* shop.leases.grant({ ttl: "10 minutes" }, { timeout })
        yield* shop.set("shop/a", "1", { lease: id, timeout })
        assert.deepStrictEqual(written, ["shop/a"])
        assert.deepStrictEqual((yield* shop.leases.get(id, { timeout })).keys, ["shop/a"])
        assert.strictEqual((yield* shop.leases.keepAlive(id, { timeout })).ttl, 600_000)
        assert.isEmpty(yield* other.leases.list({ timeout }))
        assert.strictEqual((yield* Effect.flip(other.leases.revoke(id, { timeout })))._tag, "LeaseNotFound")
        assert.strictEqual((yield* Effect.flip(other.set("b", "1", { lease: id, timeout })))._tag, "LeaseNotFound")
        const idempotencyKey = { ...(yield* shop.openSession({ timeout })), sequence: 1 }
        assert.strictEqual((yield* Effect.flip(other.delete("b", { idempotencyKey, timeout })))._tag, "SessionExpired")
        assert.strictEqual((yield* shop.leases.revoke(id, { timeout })).deleted, 1)
        yield* Effect.scoped(other.lock("nightly"))

        const { revision } = yield* shop.set("shop/b", "1", { timeout })
        const isWatching = yield* Latch.make()
        const events = shop.watch({ prefix: "shop/" }, { sinceRevision: revision })
        const watch = yield* Effect.forkScoped(Effect.flip(Stream.runForEach(events, () => isWatching.open)))
        yield* isWatching.await
        yield* tokens.revoke("shop", { timeout })
        assert.match((yield* Fiber.join(watch)).message, /revoked/)
      }),
    limitMs
  )

  // fails-with: keeps-a-replaced-nodes-tokens
  it.live.each(["the service itself", "a spread", "a copy of each member"])(
    "over %s, it takes the tokens of the node that replaces a copy",
    (name) =>
      Effect.gen(function*() {
        const group = yield* makeGroup()
        const [first, second, third] = yield* Effect.all([group.start(), group.start(), group.start()])
        for (const { ready } of [first, second, third]) yield* ready
        const { create, tokens } = yield* serve(first.kv)
        const former = yield* create("former", "read")
        yield* third.stop
        const older = path.join(yield* temporaryDirectory, "older")
        fs.cpSync(third.dataDir, older, { recursive: true })
        const newer = yield* group.start({ dataDir: third.dataDir })
        yield* newer.ready
        const shop = yield* create("shop", "read")
        yield* tokens.revoke("former", { timeout })
        yield* newer.kv.set("payroll", "secret", { timeout })

        // A copy of a serving replica's directory is set aside.
        const { kv } = yield* group.start({ dataDir: older, thread })
        const { ask } = yield* serve(wrappers[name]!(kv))
        const askBoth = Effect.gen(function*() {
          for (const token of [former, null]) {
            assert.notStrictEqual(yield* ask(token, "GET /v1/kv/payroll?consistency=stale&timeout=1s"), 200)
          }
          return yield* ask(shop, "GET /v1/kv/payroll?timeout=1s")
        })
        yield* once("the new node serves", askBoth, (status) => status === 200)
        assert.notStrictEqual((yield* kv.status).nodeId, third.nodeId)
        assert.strictEqual(yield* ask(former, "GET /v1/kv/payroll?consistency=stale"), 401)
      }),
    limitMs
  )
})

// fails-with: admits-before-it-knows-its-node, opens-after-its-node-has-closed
it.live(
  "it admits nobody without a token until it knows its node, and after that node has closed",
  () =>
    Effect.gen(function*() {
      const scope = yield* Scope.fork(yield* Effect.scope)
      const [kv, stranger] = [yield* Scope.provide(startInMemory, scope), yield* startInMemory]
      const answers = yield* Latch.make()
      let status = kv.status
      const { ask, logged } = yield* serve({
        ...copyMembers(stranger),
        status: Effect.andThen(answers.await, () => status)
      })
      assert.strictEqual(yield* ask(null, "PUT /v1/kv/a", 1), 503)
      assert.include(logged.join(), "refuses calls until")
      yield* answers.open
      yield* once("it serves loopback", ask(null, "PUT /v1/kv/a", 1), (code) => code === 200)

      status = Effect.map(stranger.status, (one) => ({ ...one, nodeId: "elsewhere" as typeof one.nodeId }))
      yield* Scope.close(scope, Exit.void)
      assert.oneOf(yield* ask(null, "GET /v1/kv/a"), [0, 503])
      assert.strictEqual(yield* ask(null, "GET /v1/kv/a"), 503)
      status = stranger.status
      yield* once("it has found the next node", ask(null, "GET /v1/kv/a"), (code) => code === 200)
    }),
  limitMs
)

// fails-with: wrappers-hide-tokens, takes-any-node-of-its-id
it.live("it tells apart the nodes of two clusters that have the same id", () =>
  Effect.gen(function*() {
    const start = Effect.fnUntraced(function*() {
      const layer = ServerLayer.layer({ ...inThread(yield* temporaryDirectory), thread: false, nodeId: "n1" })
      const services = yield* Layer.build(Layer.provide(layer, logInto([])))
      yield* Effect.provide(awaitReady({ timeout }), services)
      return Context.get(services, DistKv)
    })
    const [open, closed] = [yield* start(), yield* start()]
    yield* (yield* serve(closed)).create("shop", "read")
    assert.strictEqual(yield* (yield* serve(copyMembers(closed))).ask(null, "PUT /v1/kv/a", 1), 401)
    assert.strictEqual(yield* (yield* serve(copyMembers(open))).ask(null, "PUT /v1/kv/a", 1), 200)
  }), limitMs)

// fails-with: server-without-a-node-is-open
it.live(
  "over a client of another process, it serves loopback only if that is trusted",
  () =>
    Effect.gen(function*() {
      const node = yield* startNode(yield* temporaryDirectory, ["--bootstrap", "--trust-loopback"])
      yield* node.serves
      const client = yield* DistKvClient.make({ endpoints: [node.ready.http] })
      const { token } = yield* client.tokens.create({ name: "shop", role: "read" }, { timeout })
      const remote = yield* connect(node.ready.http)
      const closed = yield* serve(remote)
      yield* once("it refuses loopback", closed.ask(null, "PUT /v1/kv/a", 1), (code) => code === 401)
      const { ask } = yield* serve(remote, true)
      yield* once("it serves loopback", ask(null, "PUT /v1/kv/a", 1), (code) => code === 200)
      assert.strictEqual(yield* ask(Redacted.value(token), "GET /v1/kv/a"), 401)
    }),
  limitMs
)

// fails-with: password-leaves-loopback-open
it.live.each([false, true])(
  "a password for Redis closes the loopback of each server (thread: %s)",
  (thread) =>
    Effect.gen(function*() {
      const redis = { port: 0, password: "sesame" }
      const layer = ServerLayer.layer({ ...inThread(yield* temporaryDirectory), thread, redis })
      const services = yield* Layer.build(Layer.provide(layer, logInto([])))
      yield* Effect.provide(awaitReady({ timeout }), services)
      const refused = yield* send(Context.get(services, HttpServer).url, null, "GET /v1/snapshot")
      assert.strictEqual(refused.status, 401)
      assert.match(refused.text, /redis\.password.*trustLoopback/)
      const kv = Context.get(services, DistKv)
      const [closed, trusting] = [yield* serve(kv), yield* serve(kv, true)]
      yield* once("the operator is served", closed.ask(operator, "GET /v1/kv"), (code) => code === 200)
      assert.strictEqual(yield* closed.ask(null, "GET /v1/kv"), 401)
      yield* once("trusted loopback is served", trusting.ask(null, "GET /v1/kv"), (code) => code === 200)
    }),
  limitMs
)
