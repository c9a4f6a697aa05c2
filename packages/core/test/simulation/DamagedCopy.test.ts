/** A copy reads rows that no other call may ever ask for. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import type { ServiceError } from "../../src/DistKvError.ts"
import type { Key } from "../../src/domain/Entry.ts"

const copies: Record<string, (kv: DistKv["Service"]) => Stream.Stream<unknown, ServiceError>> = {
  entries: (kv) => kv.entries({ prefix: "k" }),
  watch: (kv) => kv.watch({ prefix: "k" }, { initial: true }),
  snapshot: (kv) => kv.snapshot()
}

describe("a copy that finds a damaged row", () => {
  // fails-with: copies-past-damage
  it("stops its node, also with a store of the first release", () => {
    for (const [name, copy] of Object.entries(copies)) {
      for (const keepsPast of [true, false]) {
        const cluster = SimCluster.make({ nodes: 3 })
        for (const id of cluster.ids) cluster.node(id).disk.state.keepsPast = keepsPast
        const leader = leaderOf(cluster)
        for (let i = 0; i < 10; i++) cluster.call(leader, set(`k${i}`, "v"))
        cluster.run(3000)
        const node = cluster.node(followersOf(cluster)[0])
        node.disk.isLost = true
        node.disk.state.flipRow("k9" as Key)
        cluster.fork(node.id, Effect.flatMap(DistKv, (kv) => Stream.runDrain(copy(kv))))
        cluster.until(`the end of the node after ${name}`, () => node.failure !== null)
        assert.include(String(node.failure), "the row of k9 is damaged")
      }
    }
  })
})
