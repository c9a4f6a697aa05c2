import { DistKv, Guard, Op } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"

describe("the simulator's model of the store", () => {
  it("agrees with the nodes about a guard on a key's lease", () => {
    const cluster = SimCluster.make()
    cluster.start()
    const guarded = Effect.gen(function*() {
      const kv = yield* DistKv
      const { id } = yield* kv.leases.grant({ ttl: "1 minute" })
      yield* kv.set("lock", "", { lease: id })
      return yield* kv.txn({ if: [Guard.lease("lock", "=", id)], then: [Op.set("k", "held")], else: [Op.set("k", "")] })
    })
    assert.isTrue(cluster.call("n1", guarded).succeeded)
    assert.doesNotThrow(() => cluster.run(10_000))
  })
})
