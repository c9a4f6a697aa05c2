/** I140: an upgraded cluster can be rolled back for 24 hours, unless a caller needs the new features. */
import { DistKv, ownFeatures } from "@distkv/core"
import { feature } from "@distkv/core/internal/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { makeUpgradeRequest } from "../../src/StoreClaim.ts"
import { Shop } from "../queues/Shop.ts"

const hour = 3_600_000
const older = ownFeatures & ~feature.level

class Upgraded {
  readonly shop: Shop

  constructor(nodes = 3) {
    this.shop = new Shop({}, { nodes, features: older })
    this.announce(ownFeatures)
  }

  announce(features: number): void {
    this.shop.cluster.network.announced = features
    this.shop.cluster.run(1000)
  }

  /** All nodes are down for so long. */
  restartAfter(hours: number): void {
    const { cluster } = this.shop
    for (const id of cluster.ids) cluster.crash(id)
    cluster.run(hours * hour)
    for (const id of cluster.ids) cluster.restart(id)
    cluster.run(3000)
  }

  get rollbackTo(): string | undefined {
    return this.shop.call((_, kv) => kv.status).upgrade?.rollbackTo
  }
}

const finish = DistKv.use((kv) => kv.txn(makeUpgradeRequest("q/", "a test")))

describe("an upgraded cluster", () => {
  it.each([1, 3])("of %i runs jobs without the new features for 24 hours, across restarts", (nodes) => {
    const upgraded = new Upgraded(nodes)
    const { shop } = upgraded
    shop.work("n1", () => Effect.void)
    shop.add(5)
    shop.cluster.until("the jobs", () => shop.runs.length === 5)
    upgraded.restartAfter(23.9)
    assert.strictEqual(upgraded.rollbackTo, "0.4.0")
    upgraded.restartAfter(0.1)
    assert.isUndefined(upgraded.rollbackTo)
  })

  it("shows its callers no lease and no key for that time", () => {
    const { shop } = new Upgraded()
    const [status, leases, { store }, { entries }] = shop.call((_, kv) =>
      Effect.all([kv.status, kv.leases.list(), kv.metrics, kv.list()])
    )
    assert.isNumber(status.upgrade?.finishesAt)
    assert.deepStrictEqual([leases, store?.leases, entries], [[], 0, []])
  })

  it("gets another 24 hours after a rollback", () => {
    const upgraded = new Upgraded()
    upgraded.announce(older)
    upgraded.restartAfter(48)
    upgraded.announce(ownFeatures)
    upgraded.restartAfter(23)
    assert.strictEqual(upgraded.rollbackTo, "0.4.0")
  })

  it.each(["pause", "priority", "maxRunning"])("finishes only level 1 at the first use of %s, and logs that", (use) => {
    const upgraded = new Upgraded()
    const { shop } = upgraded
    const lines: Array<string> = []
    shop.cluster.world.timeline.onText = (_, text) => void (text.includes("rolled back") && lines.push(text))
    if (use === "maxRunning") shop.work("n2", () => Effect.void, { maxRunning: 1 })
    else shop.call((queue) => use === "pause" ? queue.pause : Effect.asVoid(queue.add(0, { priority: 1 })))
    shop.cluster.run(1000)
    assert.strictEqual(upgraded.rollbackTo, "0.5.0")
    assert.deepStrictEqual(lines.map((line) => line.includes(use)), [true])
  })

  it("does not finish while a member is away, and names it", () => {
    const upgraded = new Upgraded()
    const { cluster } = upgraded.shop
    cluster.crash("n3")
    cluster.run(3000)
    for (const id of ["n1", "n2"]) assert.include(cluster.call(id, Effect.flip(finish)).message, "n3 cannot be reached")
    assert.strictEqual(upgraded.rollbackTo, "0.4.0")
    cluster.restart("n3")
    cluster.call("n3", finish)
    assert.strictEqual(upgraded.rollbackTo, "0.5.0")
  })
})
