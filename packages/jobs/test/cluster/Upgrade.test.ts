/** I140: what the clients and workers of the last release send must work during an upgrade. */
import type { Txn } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { Shop } from "../queues/Shop.ts"

/** A client of 0.9.0 sends it before its first `pause` or priority, and gives up if it is refused. */
const claimWithoutLease = {
  queue: "queue/q",
  claimant: "pause",
  lease: null,
  limit: 0,
  now: 0,
  maxRunning: 0,
  suspects: "stop",
  sole: false,
  after: []
}

it.each(["n1", "n2", "n3"])("%s accepts a claim without a lease, which takes no job", (id) => {
  const shop = new Shop()
  shop.add(2)
  const before = shop.list("")
  const { succeeded } = shop.cluster.call(id, shop.use((_, kv) => kv.txn({ claim: claimWithoutLease } as Txn)))
  assert.deepStrictEqual([succeeded, shop.list("")], [true, before])
  shop.work(id, () => Effect.void)
  assert.deepStrictEqual(shop.drain(), [0, 1])
})
