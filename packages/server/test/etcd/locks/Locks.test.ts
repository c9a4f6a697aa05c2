import { DistKv, DistKvLayer, Op } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Context, Deferred, Effect, Exit, Fiber, Layer, Option, Scope } from "effect"
import { HttpServer } from "../../../src/HttpServer.ts"
import { connectAs, until } from "../cluster/Nodes.ts"
import { connect, onEtcd } from "../Etcd.ts"
import { countWatches, elect, grant, keysOf, lock, startWaiter, type Store, unknown, unlock } from "./Calls.ts"
import { findMethod } from "./Services.ts"

describe("etcd's locks", () => {
  it.live("are granted in the order of the requests, whatever the keys", () =>
    onEtcd(function*(etcd) {
      const { kv } = etcd
      yield* grant(kv, 0xc, 0xb, 0xa)
      assert.deepStrictEqual(yield* lock(etcd, "x", 0xc), { header: { revision: 2 }, key: "x/c" })
      const { leaseId, value } = yield* kv.get("x/c")
      assert.deepStrictEqual([leaseId, value.length], [0xc, 0])
      const second = yield* startWaiter(kv, lock(etcd, "x", 0xb))
      const third = yield* startWaiter(kv, lock(etcd, "x", 0xa))
      assert.deepStrictEqual(yield* unlock(etcd, "x/c"), { header: { revision: 5 } })
      assert.deepStrictEqual(yield* Fiber.join(second), { header: { revision: 5 }, key: "x/b" })
      assert.deepStrictEqual(yield* unlock(etcd, "x/c"), { header: { revision: 5 } })
      yield* kv.leases.revoke(0xb)
      assert.deepStrictEqual(yield* Fiber.join(third), { header: { revision: 6 }, key: "x/a" })
      yield* until(countWatches(kv), (count) => count === 0)
    }))

  it.live("wait for every older key below their name, on all pages, but not for those of a longer name", () =>
    onEtcd(function*(etcd) {
      const { kv } = etcd
      yield* grant(kv, 1)
      yield* kv.set("xy/1", "")
      yield* kv.set("x/z", "")
      for (let part = 0; part < 9; part++) {
        yield* kv.txn({ then: Array.from({ length: 128 }, (_, place) => Op.set(`x/p/${part}/${place}`, "")) })
      }
      assert.strictEqual((yield* elect(etcd, "Leader", { name: "x" })).kv.key, "x/z")
      const waiter = yield* startWaiter(kv, lock(etcd, "x", 1))
      yield* kv.deleteRange({ prefix: "x/p/" })
      // A waiter that overlooks the last key has the time to say so.
      yield* elect(etcd, "Leader", { name: "x" })
      const { revision } = yield* kv.delete("x/z")
      assert.deepStrictEqual(yield* Fiber.join(waiter), { header: { revision }, key: "x/1" })
    }))

  it.live("exclude distkv's own, in both directions", () =>
    onEtcd(function*(etcd) {
      const { kv } = etcd
      yield* grant(kv, 2 ** 53 - 1)
      const { key } = yield* lock(etcd, "lock/x", 2 ** 53 - 1)
      for (const permits of [1, 3]) assert.isTrue(Option.isNone(yield* Effect.scoped(kv.tryLock("x", { permits }))))
      const [entered, released] = [yield* Deferred.make<void>(), yield* Deferred.make<void>()]
      const body = Effect.andThen(Deferred.succeed(entered, undefined), Deferred.await(released))
      yield* Effect.forkScoped(kv.withLock("x")(body))
      yield* until(keysOf(kv), (keys) => keys.length === 2)
      assert.isFalse(yield* Deferred.isDone(entered))
      yield* unlock(etcd, key)
      yield* Deferred.await(entered)

      const waiter = yield* Effect.forkScoped(lock(etcd, "lock/x", 2 ** 53 - 1))
      const { revision } = yield* until(kv.list(), ({ entries }) => entries.length === 2)
      yield* Deferred.succeed(released, undefined)
      assert.strictEqual((yield* Fiber.join(waiter)).header.revision, revision + 1)
    }))

  it.live("grant a lease of a minute if the request has none, and revoke it if the waiter leaves", () =>
    onEtcd(function*(etcd) {
      const { kv } = etcd
      const { key } = yield* lock(etcd, "", 0)
      const leases = yield* kv.leases.list()
      assert.deepStrictEqual(leases.map(({ id, ttl }) => [`/${id.toString(16)}`, ttl]), [[key, 60_000]])
      yield* Fiber.interrupt(yield* startWaiter(kv, lock(etcd, "", 0)))
      yield* until(kv.leases.list(), (left) => left.length === 1)
      assert.deepStrictEqual(yield* keysOf(kv), [key])
    }))

  it.live("are held by all calls with the same lease, and the first waiter's leaving costs the second nothing", () =>
    onEtcd(function*(etcd) {
      const { kv } = etcd
      yield* grant(kv, 1, 2)
      assert.deepStrictEqual(yield* lock(etcd, "x", 1), yield* lock(etcd, "x", 1))
      const first = yield* startWaiter(kv, lock(etcd, "x", 2))
      const second = yield* startWaiter(kv, lock(etcd, "x", 2))
      const { txnsFailed } = (yield* kv.metrics).store!
      yield* Fiber.interrupt(first)
      yield* until(kv.metrics, ({ store }) => store!.txnsFailed > txnsFailed)
      yield* unlock(etcd, "x/1")
      assert.strictEqual((yield* Fiber.join(second)).key, "x/2")
      assert.deepStrictEqual(yield* keysOf(kv), ["x/2"])
    }))

  it.live("let a repeated call enter again if the cancelled one deletes its key just then", () => {
    const toDelete = ["x/2"]
    const deletingFirst = DistKv.useSync((kv): Store => ({
      ...kv,
      list: (options) =>
        Effect.andThen(Effect.orDie(Effect.forEach(toDelete.splice(0), (key) => kv.delete(key))), kv.list(options))
    }))
    return onEtcd(function*(etcd) {
      const { kv } = etcd
      yield* grant(kv, 1, 2)
      for (const lease of [1, 2]) yield* kv.set(`x/${lease}`, "", { lease })
      const waiter = yield* startWaiter(kv, lock(etcd, "x", 2))
      assert.strictEqual((yield* kv.get("x/2")).createRevision, 5)
      yield* unlock(etcd, "x/1")
      assert.strictEqual((yield* Fiber.join(waiter)).key, "x/2")
    }, { node: Layer.provide(Layer.effect(DistKv, deletingFirst), DistKvLayer.memory) })
  })

  it.live("keep the lease that they have granted alive during the wait", () => {
    const renewed: Array<number> = []
    const withShortLeases = DistKv.useSync((kv): Store => ({
      ...kv,
      leases: {
        ...kv.leases,
        grant: (lease, options) => Effect.map(kv.leases.grant(lease, options), ({ id }) => ({ id, ttl: 60 })),
        keepAlive: (id) => Effect.sync(() => ({ ttl: renewed.push(id) }))
      }
    }))
    return onEtcd(function*(etcd) {
      const { key } = yield* lock(etcd, "x", 0)
      const waiter = yield* startWaiter(etcd.kv, lock(etcd, "x", 0))
      renewed.length = 0
      yield* until(Effect.succeed(renewed), ({ length }) => length >= 3)
      yield* unlock(etcd, key)
      const second = (yield* Fiber.join(waiter)).key
      assert.isTrue(renewed.every((id) => `x/${id.toString(16)}` === second))
    }, { node: Layer.provide(Layer.effect(DistKv, withShortLeases), DistKvLayer.memory) })
  })

  it.live("end the waits of a server that closes, and take their keys out", () =>
    onEtcd(function*(etcd) {
      const { kv } = etcd
      const { key } = yield* lock(etcd, "x", 0)
      const scope = yield* Scope.fork(yield* Effect.scope)
      const other = yield* Layer.buildWithScope(Layer.fresh(HttpServer.layerBound({ port: 0, etcd: true })), scope)
        .pipe(
          Effect.provideService(DistKv, kv)
        )
      const client = yield* connect(Context.get(other, HttpServer).port)
      const waiter = yield* startWaiter(kv, Effect.flip(lock(client, "x", 0)))
      yield* Scope.close(scope, Exit.void)
      assert.deepStrictEqual(yield* Fiber.join(waiter), { code: 14, details: "etcdserver: server stopped" })
      yield* until(keysOf(kv), (keys) => keys.join() === key)
    }))

  it.live("drop a waiter that leaves, runs out of time or loses its lease, and keep those behind it waiting", () =>
    onEtcd(function*(etcd) {
      const { call, kv } = etcd
      yield* grant(kv, 1, 2, 3, 4, 5)
      yield* lock(etcd, "x", 1)
      const leaving = yield* startWaiter(kv, lock(etcd, "x", 2))
      const losing = yield* startWaiter(kv, Effect.flip(lock(etcd, "x", 3)))
      const last = yield* startWaiter(kv, lock(etcd, "x", 4))
      yield* kv.leases.revoke(3)
      assert.deepStrictEqual(yield* Fiber.join(losing), unknown("mutex: session is expired"))
      yield* Fiber.interrupt(leaving)
      const late = yield* Effect.flip(call(findMethod("Lock.Lock"), { name: "x", lease: 5 }, { timeoutMs: 100 }))
      assert.strictEqual(late.code, 4)
      yield* until(keysOf(kv), (keys) => keys.join() === "x/1,x/4")
      const { header } = yield* unlock(etcd, "x/1")
      assert.isAtLeast((yield* Fiber.join(last)).header.revision, header.revision)
    }))

  it.live("refuse unknown leases, impossible keys and names outside a token's rights", () =>
    onEtcd(function*(etcd) {
      yield* grant(etcd.kv, 1)
      for (const lease of [2, -1]) {
        assert.deepStrictEqual(
          yield* Effect.flip(lock(etcd, "x", lease)),
          unknown("etcdserver: requested lease not found")
        )
      }
      assert.deepStrictEqual(yield* Effect.flip(unlock(etcd, "")), unknown("etcdserver: key is not provided"))
      for (const length of [1023, 1024]) {
        const { code, details } = yield* Effect.flip(lock(etcd, "x".repeat(length), 0))
        assert.deepStrictEqual([code, details.includes("1024 UTF-8 bytes")], [3, true])
      }
      const ada = yield* connectAs(etcd, "ada", "write", "a/")
      assert.strictEqual((yield* Effect.flip(lock(ada, "b", 0))).code, 7)
      assert.strictEqual((yield* Effect.flip(lock(ada, "a", 1))).code, 2)
      assert.lengthOf(yield* etcd.kv.leases.list(), 1)
      assert.deepStrictEqual([(yield* lock(ada, "a", 0)).key], yield* keysOf(etcd.kv))
    }))
})
