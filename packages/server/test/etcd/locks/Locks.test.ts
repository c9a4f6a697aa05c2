import { DistKv, DistKvLayer, Op } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Fiber, Layer, Option } from "effect"
import { connectAs, onNodes, until } from "../cluster/Nodes.ts"
import { type Client, type Message, onEtcd } from "../Etcd.ts"
import { findMethod } from "./Services.ts"

type Store = DistKv["Service"]

const lock = ({ call }: Client, name: string, lease: number) => call(findMethod("Lock.Lock"), { name, lease })
const unlock = ({ call }: Client, key: string) => call(findMethod("Lock.Unlock"), { key })
const campaign = ({ call }: Client, name: string, lease: number, value: string) =>
  call(findMethod("Election.Campaign"), { name, lease, value })
const elect = ({ call }: Client, name: "Proclaim" | "Resign" | "Leader", request: Message) =>
  call(findMethod(`Election.${name}`), request)

const unknown = (details: string) => ({ code: 2, details })

const grant = (kv: Store, ...ids: ReadonlyArray<number>) =>
  Effect.forEach(ids, (id) => kv.leases.grant({ id, ttl: "5 minutes" }))

const keysOf = (kv: Store) => Effect.map(kv.list(), ({ entries }) => entries.map(({ key }): string => key))

const countWatches = (kv: Store) => Effect.map(kv.metrics, ({ store }) => store!.watches)

/** Starts a call, and returns once it waits: it then watches its predecessor and its own key. */
const startWaiter = Effect.fnUntraced(function*<A, E>(kv: Store, call: Effect.Effect<A, E>) {
  const before = yield* countWatches(kv)
  const fiber = yield* Effect.forkScoped(call)
  yield* until(countWatches(kv), (count) => count === before + 2)
  assert.isUndefined(fiber.pollUnsafe())
  return fiber
})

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

describe("etcd's elections", () => {
  it.live("elect one candidate after the other, and an observer sees each value", () =>
    onEtcd(function*(etcd) {
      const { kv, open } = etcd
      yield* grant(kv, 2, 1, 3)
      assert.deepStrictEqual(yield* Effect.flip(elect(etcd, "Leader", { name: "e" })), unknown("election: no leader"))
      const observer = yield* open(findMethod("Election.Observe"))
      yield* observer.send({ name: "e" })
      yield* until(countWatches(kv), (count) => count === 1)
      const seen = Effect.map(observer.next, ({ header, kv: { key, value } }) => [header.revision, key, value])

      const { leader } = yield* campaign(etcd, "e", 2, "a")
      assert.deepStrictEqual(leader, { name: "e", key: Buffer.from("e/2"), rev: 2, lease: 2 })
      yield* elect(etcd, "Proclaim", { leader, value: "b" })
      assert.deepStrictEqual((yield* campaign(etcd, "e", 2, "c")).leader, leader)
      assert.deepStrictEqual((yield* campaign(etcd, "e", 2, "c")).header, { revision: 4 })
      assert.deepStrictEqual(yield* Effect.all([seen, seen, seen]), [[2, "e/2", "a"], [3, "e/2", "b"], [4, "e/2", "c"]])

      const second = yield* startWaiter(kv, campaign(etcd, "e", 1, "d"))
      assert.deepStrictEqual(yield* elect(etcd, "Leader", { name: "e" }), {
        header: { revision: 5 },
        kv: { key: "e/2", create_revision: 2, mod_revision: 4, value: "c", lease: 2 }
      })
      assert.deepStrictEqual(yield* elect(etcd, "Resign", { leader }), { header: { revision: 6 } })
      assert.deepInclude((yield* Fiber.join(second)).leader, { rev: 5, lease: 1 })
      assert.deepStrictEqual(yield* seen, [6, "e/1", "d"])
      yield* kv.leases.revoke(1)
      yield* campaign(etcd, "e", 3, "e")
      assert.deepStrictEqual(yield* seen, [8, "e/3", "e"])
    }))

  it.live("let only the present leader proclaim or resign", () =>
    onEtcd(function*(etcd) {
      const { kv } = etcd
      yield* grant(kv, 1, 2)
      const former = (yield* campaign(etcd, "e", 1, "a")).leader
      yield* elect(etcd, "Resign", { leader: former })
      const { leader } = yield* campaign(etcd, "e", 1, "b")
      for (const stale of [former, { ...leader, rev: -1 }, { ...leader, key: "e/9", rev: 0 }]) {
        const refusal = yield* Effect.flip(elect(etcd, "Proclaim", { leader: stale, value: "c" }))
        assert.deepStrictEqual(refusal, unknown("election: not leader"))
        assert.deepStrictEqual(yield* elect(etcd, "Resign", { leader: stale }), { header: { revision: 4 } })
      }
      for (const name of ["Proclaim", "Resign"] as const) {
        assert.deepStrictEqual(yield* Effect.flip(elect(etcd, name, {})), unknown('"leader" field must be provided'))
      }
      yield* elect(etcd, "Proclaim", { leader: { ...leader, lease: 0 }, value: "d" })
      assert.deepInclude((yield* elect(etcd, "Leader", { name: "e" })).kv, { value: "d", lease: 1 })
      const losing = yield* startWaiter(kv, Effect.flip(campaign(etcd, "e", 2, "e")))
      yield* kv.leases.revoke(2)
      assert.deepStrictEqual(yield* Fiber.join(losing), unknown("election: not leader"))
    }))

  it.live("are distkv's own, in both directions", () =>
    onEtcd(function*(etcd) {
      const { kv } = etcd
      const election = kv.election("x")
      const { leader } = yield* campaign(etcd, "election/x", 0, "etcd's")
      assert.strictEqual(Buffer.from(Option.getOrThrow(yield* election.leader).value).toString(), "etcd's")
      assert.strictEqual((yield* Effect.flip(election.campaign("ours", { wait: 0 })))._tag, "LockTimeout")
      yield* elect(etcd, "Resign", { leader })

      const { resign } = yield* election.campaign("ours")
      assert.strictEqual((yield* elect(etcd, "Leader", { name: "election/x" })).kv.value, "ours")
      const waiter = yield* Effect.forkScoped(campaign(etcd, "election/x", 0, "etcd's"))
      yield* until(countWatches(kv), (count) => count >= 2)
      assert.isUndefined(waiter.pollUnsafe())
      yield* resign
      yield* Fiber.join(waiter)
    }))
})

describe("waiters and observers", () => {
  it.live("outlast a change of the leader and a compaction, unless they ask for a leader", () =>
    onNodes(function*({ byRole, heal, isolate }) {
      const [old, ...others] = yield* byRole()
      yield* grant(old.kv, 1, 2, 3)
      const { leader } = yield* campaign(others[0], "e", 1, "a")
      const observer = yield* old.open(findMethod("Election.Observe"))
      yield* observer.send({ name: "e" })
      assert.strictEqual((yield* observer.next).kv.value, "a")
      yield* until(countWatches(old.kv), (count) => count === 1)
      const waiter = yield* startWaiter(old.kv, campaign(old, "e", 2, "b"))
      const asking = old.call(findMethod("Lock.Lock"), { name: "e", lease: 3 }, { metadata: { hasleader: "true" } })
      const strict = yield* startWaiter(old.kv, Effect.flip(asking))

      isolate(old)
      assert.deepStrictEqual(yield* Fiber.join(strict), { code: 14, details: "etcdserver: no leader" })
      const [next] = yield* byRole(others)
      const { header } = yield* elect(next, "Resign", { leader })
      yield* next.kv.compact(header.revision)
      assert.isUndefined(waiter.pollUnsafe())
      heal(old)
      assert.strictEqual((yield* Fiber.join(waiter)).leader.lease, 2)
      assert.strictEqual((yield* observer.next).kv.value, "b")
      yield* until(keysOf(next.kv), (keys) => keys.join() === "e/2")
    }))
})
