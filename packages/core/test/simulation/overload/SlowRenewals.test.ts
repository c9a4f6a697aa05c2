/** A holder whose keep-alives wait behind a flood of other calls. */
import { DistKv } from "@distkv/core"
import { tagOf } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { locksOver } from "../../../src/recipes/Locks.ts"
import { Queues } from "../../../src/recipes/Queues.ts"
import { Load } from "./Load.ts"

/** Holds a lock with a ttl of 6 s. `findDelay` gives the delay of each answer, by the number of its keep-alive. */
const holdLock = (findDelay: (n: number) => number) => {
  const { cluster, nodes: [id] } = new Load(1, 1)
  const kv = cluster.call(id!, DistKv.use(Effect.succeed))
  const sentAt: Array<number> = []
  const keepAlive: typeof kv.leases.keepAlive = (lease, options) =>
    Effect.tap(kv.leases.keepAlive(lease, options), Effect.sleep(findDelay(sentAt.push(cluster.now))))
  const { withLock } = locksOver(new Queues({ ...kv, leases: { ...kv.leases, keepAlive } }))
  return { cluster, sentAt, held: cluster.fork(id!, withLock("held", { ttl: "6s" })(Effect.never)) }
}

// fails-with: slow-renewals-follow-each-other
it("a lock is kept although each keep-alive takes almost half of its ttl", () => {
  const { cluster, held } = holdLock(() => 2800)
  cluster.run(20_000)
  assert.isUndefined(held.pollUnsafe())
})

it("prompt answers cause no further keep-alives", () => {
  const { cluster, sentAt } = holdLock(() => 100)
  cluster.run(10_500)
  assert.lengthOf(sentAt, 10)
})

// fails-with: overlapping-renewal-counts-too-long
it("an overlapping keep-alive counts from its request", () => {
  const { cluster, held, sentAt } = holdLock((n) => n === 2 ? 1500 : 60_000)
  cluster.run(3000)
  cluster.run(sentAt[1]! + 3900 - cluster.now)
  assert.isUndefined(held.pollUnsafe())
  cluster.run(300)
  assert.strictEqual(tagOf(held.pollUnsafe()!), "LockLost")
})
