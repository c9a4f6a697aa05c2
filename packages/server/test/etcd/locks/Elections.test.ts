import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Option } from "effect"
import { onNodes, until } from "../cluster/Nodes.ts"
import { onEtcd } from "../Etcd.ts"
import { openEtcd3 } from "../leases/Etcd3.ts"
import { campaign, countWatches, elect, grant, keysOf, startWaiter, unknown } from "./Calls.ts"
import { findMethod } from "./Services.ts"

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

  it.live("are distkv's own also for the package etcd3, which runs them in the client", () =>
    onEtcd(function*({ kv, port }) {
      const theirs = (yield* openEtcd3(port)).election("x", 60)
      const { resign } = yield* kv.election("x").campaign("ours")
      const candidate = theirs.campaign("etcd3's")
      const elected = yield* Effect.forkScoped(Effect.promise(() => candidate.wait()))
      yield* until(keysOf(kv), ({ length }) => length === 2)
      assert.isUndefined(elected.pollUnsafe())
      yield* resign
      yield* Fiber.join(elected)
      assert.strictEqual((yield* Effect.flip(kv.election("x").campaign("ours", { wait: 0 })))._tag, "LockTimeout")
      yield* Effect.promise(() => candidate.resign())
      yield* kv.election("x").campaign("ours")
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
