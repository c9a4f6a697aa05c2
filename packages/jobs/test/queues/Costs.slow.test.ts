/** The log entries, leases and watches that jobs take. */
import type { DistKv } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { Shop } from "./Shop.ts"

const countEntries = ({ cluster }: Shop): number => cluster.view.node(cluster.leader()!).log.length

const measureLoneJob = (shop: Shop, delay: number): number => {
  shop.cluster.run(1000)
  const before = countEntries(shop)
  for (let data = 0; data < 10; data++) {
    shop.call((queue) => queue.add(data, { delay }))
    shop.cluster.run(delay + 100)
    assert.lengthOf(shop.runs, data + 1)
  }
  return (countEntries(shop) - before) / 10
}

describe("a lone job", () => {
  // fails-with: empty-claims-are-logged, empty-claims-ignore-accepted
  it.each([1, 10, 30].flatMap((workers) => [[workers, 0], [workers, 200]]))(
    "takes three log entries with %i idle processes, and a delay of %i ms",
    (workers, delay) => {
      const shop = new Shop()
      shop.adapt = (kv) => ({ ...kv })
      for (let n = 0; n < workers; n++) shop.work(shop.cluster.ids[n % 3]!, () => Effect.void, { leaseTtl: "1h" })
      assert.strictEqual(measureLoneJob(shop, delay), 3)
      for (const { pending } of shop.cluster.view.nodes.values()) assert.strictEqual(pending.writes, 0)
    }
  )

  // fails-with: queue-adds-apart
  it("takes two if its own process has a free slot", () => {
    const shop = new Shop()
    for (const id of shop.cluster.ids) shop.work(id, () => Effect.void, { leaseTtl: "1h" })
    assert.strictEqual(measureLoneJob(shop, 0), 2)
  })
})

describe("idle workers", () => {
  it("share one lease, and one watch for each queue, which leaves large payloads out", () => {
    const shop = new Shop({}, { nodes: 1 })
    const seen = { watches: 0, bytes: 0, txns: 0 }
    let handle: DistKv["Service"] | undefined
    shop.adapt = (kv) =>
      handle ??= {
        ...kv,
        txn: (txn) => Effect.tap(kv.txn(txn), Effect.sync(() => seen.txns++)),
        watch: (range) => {
          seen.watches++
          return Stream.map(kv.watch(range), (message) => {
            const events = message._tag === "Changes" ? message.events : []
            for (const event of events) if (event._tag === "Put") seen.bytes += event.entry.value.length
            return message
          })
        }
      }
    for (const name of ["q", "q", "a", "b", "cron/a", "cron/b"]) shop.work("n1", () => Effect.void, {}, name)
    shop.cluster.run(1000)
    seen.txns = 0
    shop.cluster.run(130_000)
    assert.deepStrictEqual([seen.watches, seen.txns, shop.call((_, kv) => kv.leases.list()).length], [4, 0, 1])
    for (let n = 0; n < 3; n++) shop.call((_, kv) => Effect.delay(kv.set("queue/q/element/large", "x".repeat(1e5)), 50))
    assert.strictEqual(seen.bytes, 1e5)
    for (const [n, name] of ["q", "cron/b"].entries()) shop.call((queue) => queue.add(n, { delay: 10 }), name)
    shop.cluster.until("both jobs", () => shop.runs.length === 2)
  })
})

describe("busy workers", () => {
  it("drain a backlog behind more than a page of running jobs, in few log entries", () => {
    const shop = new Shop()
    shop.add(140, 1000)
    shop.work("n1", () => Effect.never, { concurrency: 140 })
    shop.cluster.until("the long jobs", () => shop.runs.length === 140)
    shop.add(400)
    const before = countEntries(shop)
    for (const id of shop.cluster.ids) shop.work(id, () => Effect.void, { concurrency: 8 })
    shop.cluster.run(1500)
    assert.deepStrictEqual([shop.list("done/").length, shop.runs.length], [400, 540])
    assert.isBelow((countEntries(shop) - before) / 400, 0.4)
  })
})
