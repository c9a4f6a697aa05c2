/** Leases, locks and jobs with a ttl of 30 s, while the server refuses their holder's token. */
import { DistKv, InvalidRequest } from "@distkv/core"
import { leaseOver, makeProcessLease, withRecipes } from "@distkv/core/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Latch, Stream } from "effect"
import { Shop } from "../queues/Shop.ts"

type Service = DistKv["Service"]

const ttl = 30_000
const refusal = new InvalidRequest({ message: "the token was revoked", denied: "Unauthorized" })

/** A node whose callers get `refusal`, also in their open watches, while `refuseFor` runs. */
const makeScene = () => {
  const shop = new Shop({}, { nodes: 1 })
  const { cluster } = shop
  const refusing = Latch.makeUnsafe()
  const seen = { renewals: 0 }
  const check = Effect.suspend(() => refusing.isOpen() ? Effect.fail(refusal) : Effect.void)
  const checking = <Call extends (...args: never) => Effect.Effect<unknown, unknown>>(call: Call): Call =>
    ((...args: never) => Effect.andThen(check, call(...args))) as Call
  shop.adapt = (kv) => {
    const keepAlive: Service["leases"]["keepAlive"] = (id, options) => {
      seen.renewals++
      return checking(kv.leases.keepAlive)(id, options)
    }
    const leases = { ...kv.leases, keepAlive }
    const watch: Service["watch"] = (range, options) =>
      Stream.interruptWhen(kv.watch(range, options), Effect.andThen(refusing.await, Effect.fail(refusal)))
    const lease = leaseOver(leases, kv.stopped)
    return withRecipes({ ...kv, txn: checking(kv.txn), list: checking(kv.list), watch, leases, lease })
  }
  cluster.until("a leader", () => cluster.leaderServes())
  return {
    shop,
    cluster,
    seen,
    hold: <A, E>(holder: (kv: Service) => Effect.Effect<A, E>) =>
      cluster.fork("n1", DistKv.use((kv) => holder(shop.adapt(kv)))),
    refuseFor: (ms: number): void => {
      cluster.together(() => refusing.openUnsafe())
      cluster.run(ms)
      refusing.closeUnsafe()
    }
  }
}

/** Each ends when it can no longer rely on its lease. */
const holders: Record<string, (kv: Service) => Effect.Effect<unknown, unknown>> = {
  "a held lease": (kv) => Effect.scoped(Effect.flatMap(kv.lease({ ttl }), ({ lost }) => lost)),
  "a lock": (kv) => kv.withLock("l", { ttl })(Effect.never),
  "a leadership": (kv) => Effect.scoped(Effect.flatMap(kv.election("e", { ttl }).campaign(""), ({ lost }) => lost)),
  "a process's lease": (kv) =>
    Effect.scoped(Effect.gen(function*() {
      const lease = yield* makeProcessLease(kv, ttl)
      const id = yield* lease.id
      yield* Effect.callback<void>((resume) => void lease.onDoubt(id, () => resume(Effect.void)))
    }))
}

describe.each(Object.entries(holders))("%s", (_, holder) => {
  // fails-with: renewal-ends-at-a-refusal, lock-ends-with-its-watch
  it.each([1000, 9900])("outlasts a refusal of 11 s that begins after %d ms", (startMs) => {
    const { cluster, hold, refuseFor } = makeScene()
    const holding = hold(holder)
    cluster.run(startMs)
    refuseFor(11_000)
    cluster.run(2 * ttl)
    assert.isUndefined(holding.pollUnsafe())
  })

  // fails-with: renewal-floods-after-a-refusal
  it("is given up within its ttl if the refusal lasts, after one attempt a second", () => {
    const { cluster, hold, refuseFor, seen } = makeScene()
    const holding = hold(holder)
    cluster.run(1000)
    refuseFor(ttl - 500)
    assert.isDefined(holding.pollUnsafe())
    assert.isAtMost(seen.renewals, 21)
  })

  // fails-with: renews-an-ended-lease
  it("is given up at the next renewal if it was revoked", () => {
    const { cluster, hold, shop } = makeScene()
    const holding = hold(holder)
    cluster.run(1000)
    shop.call((_, { leases }) => Effect.flatMap(leases.list(), ([lease]) => leases.revoke(lease!.id)))
    cluster.run(ttl / 3)
    assert.isDefined(holding.pollUnsafe())
  })
})

it("a lock that is lost to a refusal names it", () => {
  const { cluster, hold, refuseFor } = makeScene()
  const holding = hold((kv) => Effect.map(Effect.flip(kv.withLock("l", { ttl })(Effect.never)), (lost) => lost.message))
  cluster.run(1000)
  refuseFor(ttl)
  const message = 'lock "l" was lost: its lease could not be renewed in time: the token was revoked'
  assert.deepStrictEqual(holding.pollUnsafe(), Exit.succeed(message))
})

it("a holder notices after a refusal that its entry was deleted", () => {
  const { cluster, hold, refuseFor, shop } = makeScene()
  const holding = hold(holders["a lock"]!)
  cluster.run(1000)
  refuseFor(11_000)
  shop.call((_, kv) => kv.deleteRange({ all: true }))
  cluster.run(1500)
  assert.isDefined(holding.pollUnsafe())
})

it.each([["during", 5000], ["after", 40_000]])("a job that ends %s a refusal of 11 s runs once", (_, jobMs) => {
  const { cluster, refuseFor, shop } = makeScene()
  shop.add(1)
  shop.work("n1", () => Effect.sleep(jobMs), { leaseTtl: ttl })
  cluster.run(1000)
  refuseFor(11_000)
  assert.deepStrictEqual([shop.drain(), shop.runs.length], [[0], 1])
})
