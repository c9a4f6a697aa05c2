/** Lists of leases, their limit, and the rights for them. Turns are short, so that each list takes several. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import { type LeaseId, maxLeases } from "../../src/domain/Lease.ts"
import { DistKvLayer, Guard, type Lease, Op, type Rights, type ServiceError } from "../../src/index.ts"
import { type Backend, backendFor } from "../../src/internal.ts"
import { TurnWork } from "../../src/node/TurnWork.ts"
import { type NodeView, Observer } from "../../src/raft/roles/Observer.ts"

type Service = DistKv["Service"]

const test = (name: string, check: (kv: Service) => Effect.Effect<void, unknown>) =>
  it.live(name, () => DistKv.use(check).pipe(Effect.provide(DistKvLayer.memory), Effect.provideService(TurnWork, 4096)))

const ttl = 3_600_000

const asKey = (kv: Service, prefixes: ReadonlyArray<string>, role: Rights["role"] = "write"): Backend =>
  backendFor(kv, Effect.runFork).restrict({ name: "key", role, prefixes }, "SHA256:key")!

const idsOf = (leases: ReadonlyArray<Lease>): Array<number> => leases.map(({ id }) => id)

describe("the leases of a credential", () => {
  test("include one that its txn grants, but none that the txn only names", (kv) =>
    Effect.gen(function*() {
      const own = asKey(kv, ["a"]).kv
      const sets = (lease: number) => [Op.set("a", "", { lease })]
      yield* kv.leases.grant({ id: 1, ttl })
      const foreign = { then: sets(1), else: sets(1), grant: { id: 1, ttl } }
      const errors = yield* Effect.forEach([
        own.txn({ ...foreign, else: [] }),
        own.txn({ ...foreign, if: [Guard.lease("a", "=", 9)] }),
        asKey(kv, ["a"], "read").kv.txn({ then: sets(2), grant: { id: 2, ttl } }),
        asKey({ ...kv }, ["a"]).kv.txn({ then: sets(2), grant: { id: 2, ttl } })
      ] as ReadonlyArray<Effect.Effect<unknown, ServiceError>>, Effect.flip)
      assert.deepStrictEqual(errors.map(({ _tag }) => _tag), [
        "InvalidRequest",
        "LeaseNotFound",
        "InvalidRequest",
        "InvalidRequest"
      ])
      yield* own.txn({ then: sets(2), grant: { id: 2, ttl } })
      assert.deepStrictEqual([idsOf(yield* own.leases.list()), (yield* kv.leases.get(1)).keys], [[2], []])
    }))

  test("are granted and revoked only in its own sessions, and a key revokes no other's lease", (kv) =>
    Effect.gen(function*() {
      const own = asKey(kv, []).kv
      const { id } = yield* own.leases.grant({ ttl })
      const foreign = { idempotencyKey: { ...yield* kv.openSession(), sequence: 1 } }
      assert.strictEqual((yield* Effect.flip(own.leases.grant({ ttl }, foreign)))._tag, "SessionExpired")
      assert.strictEqual((yield* Effect.flip(own.leases.revoke(id, foreign)))._tag, "SessionExpired")
      yield* kv.leases.grant({ id: 1, ttl })
      const keyed = { idempotencyKey: { ...yield* own.openSession(), sequence: 1 } }
      assert.strictEqual((yield* Effect.flip(own.leases.revoke(1, keyed)))._tag, "LeaseNotFound")
      yield* own.leases.revoke(id, keyed)
      assert.strictEqual((yield* Effect.flip(own.leases.revoke(1, keyed)))._tag, "InvalidRequest")
      assert.deepStrictEqual(idsOf(yield* kv.leases.list()), [1])
    }))
})

describe("a list of leases", () => {
  const ids = Array.from({ length: 100 }, (_, i) => 1 + (i * 37) % 100)
  const grantAll = (kv: Service, some: ReadonlyArray<number>) =>
    Effect.forEach(some, (id) => kv.leases.grant({ id, ttl }), { concurrency: "unbounded" })

  test("is complete without options, and has pages of the caller's own leases", (kv) =>
    Effect.gen(function*() {
      const own = asKey(kv, []).kv
      yield* grantAll(kv, ids.filter((id) => id % 2 === 0))
      yield* grantAll(own, ids.filter((id) => id % 2 === 1))
      assert.sameMembers(idsOf(yield* kv.leases.list()), ids)
      assert.lengthOf(yield* own.leases.list(), 50)
      assert.deepStrictEqual(idsOf(yield* kv.leases.list({ after: 40, limit: 3 })), [41, 42, 43])
      assert.deepStrictEqual(idsOf(yield* own.leases.list({ after: 40, limit: 3 })), [41, 43, 45])
    }))

  test("lets other calls pass, and has each lease that outlasts it once", (kv) =>
    Effect.gen(function*() {
      const many = Array.from({ length: 2000 }, (_, i) => i + 1)
      yield* grantAll(kv, many)
      const listing = yield* Effect.forkChild(kv.leases.list(), { startImmediately: true })
      yield* kv.leases.revoke(1)
      yield* kv.leases.grant({ id: 1, ttl })
      assert.isUndefined(listing.pollUnsafe())
      assert.deepStrictEqual(idsOf(yield* Fiber.join(listing)).sort((a, b) => a - b), many)
    }))
})

it.live("a grant beyond the limit is Overloaded, and says what to do", () => {
  let view: NodeView | undefined
  const ignore = () => undefined
  const observer = {
    stepped: (seen: NodeView) => void (view = seen),
    applied: ignore,
    appended: ignore,
    installed: ignore
  }
  return Effect.gen(function*() {
    const kv = yield* DistKv
    const own = asKey(kv, []).kv
    yield* own.leases.grant({ id: 1, ttl })
    // Granting them one by one would take seconds.
    for (let id = 2; id < maxLeases; id++) view!.machine.leases.grant({ id: id as LeaseId, ttl, owner: null })
    const share = yield* Effect.flip(own.leases.grant({ ttl }))
    assert.match(`${share._tag}: ${share.message}`, /^Overloaded: .*200000 leases, and a credential.*Revoke some/)
    yield* kv.leases.grant({ ttl })
    const full = yield* Effect.flip(kv.leases.grant({ ttl }))
    assert.match(`${full._tag}: ${full.message}`, /^Overloaded: a cluster has at most 200000 leases. Revoke some/)
    assert.lengthOf(yield* kv.leases.list(), maxLeases)
  }).pipe(Effect.provide(DistKvLayer.memory), Effect.provideService(Observer, observer))
})

describe("a credential whose prefixes have changed", () => {
  test("can neither renew, revoke nor read a lease with a key outside them", (kv) =>
    Effect.gen(function*() {
      const before = asKey(kv, ["old/", "new/"]).kv
      const keys = { 1: ["new/a", "old/a"], 2: ["new/b"], 3: [], 4: ["new/c", "new/d", "new/e", "old/b"] }
      for (const [id, some] of Object.entries(keys)) {
        yield* before.leases.grant({ id: Number(id), ttl })
        for (const key of some) yield* before.set(key, "", { lease: Number(id) })
      }
      for (const service of [kv, { ...kv }]) {
        const { keepAlive, kv: { leases } } = asKey(service, ["new/"])
        for (const id of [1, 4]) {
          for (const call of [leases.keepAlive, leases.revoke, leases.get]) {
            assert.propertyVal(yield* Effect.flip<unknown, unknown, never>(call(id)), "denied", "Forbidden")
          }
        }
        assert.deepStrictEqual(yield* leases.keepAlive(2), { ttl })
        assert.deepStrictEqual(yield* keepAlive([1] as Array<LeaseId>), [null])
        assert.deepStrictEqual(yield* keepAlive([4, 1, 2, 3, 5] as Array<LeaseId>), [null, null, ttl, ttl, null])
      }
      assert.propertyVal(yield* Effect.flip(asKey(kv, [], "read").kv.leases.keepAlive(2)), "denied", "Forbidden")
      assert.strictEqual((yield* asKey(kv, ["new/"]).kv.leases.revoke(2)).deleted, 1)
      assert.strictEqual((yield* before.leases.revoke(4)).deleted, 4)
    }))
})
