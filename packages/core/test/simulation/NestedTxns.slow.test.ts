/** Nested txns on the nodes of a simulated cluster. `DISTKV_SEEDS` is the number of seeds. */
import { isFull, listSeeds } from "@distkv/harness"
import { SimCluster } from "@distkv/simulator"
import { drawPlan, simulatePlan } from "@distkv/simulator/internal"
import { followersOf, leaderOf, record, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import { findNodeCalls } from "../../src/service/backend/NodeCalls.ts"
import { Guard, Op } from "../../src/Txn.ts"

const seeds = listSeeds(isFull ? 30 : 2)

const create = DistKv.use((kv) =>
  Effect.map(
    findNodeCalls(kv)!.nestedTxn({
      forks: [{ side: 0, guards: [Guard.absent("a")] }],
      steps: [{ side: 1, op: Op.set("a", "1") }]
    }, { timeout: 60_000 }),
    (result) => typeof result === "string" ? result : [...result.taken, ...result.responses]
  )
)

describe("a nested txn", () => {
  it("takes the branch that its guards choose", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    assert.deepStrictEqual(cluster.call(leader, create), [0, 1, { created: true }])
    assert.deepStrictEqual(cluster.call(leader, create), [0, 2])
  })

  it("has its answer on a follower that gets a snapshot instead of its entry", () => {
    const cluster = SimCluster.make({ nodes: 3, settings: { checkpointInterval: 100, limits: { logEntries: 5 } } })
    const leader = leaderOf(cluster)
    const [follower] = followersOf(cluster)
    cluster.call(follower, set("b", ""))
    record(cluster, ({ to }) => to === follower)
    const calls = [cluster.fork(follower, create), cluster.fork(follower, create)]
    for (let i = 0; i < 60; i++) {
      cluster.run(100)
      cluster.call(leader, set("b", `${i}`))
    }
    const packets = record(cluster)
    cluster.until("the answers", () => calls.every((call) => call.pollUnsafe() !== undefined), 30_000)
    assert.isTrue(packets.some(({ message }) => message._tag === "SnapshotReply"))
    assert.deepStrictEqual(calls.map((call) => call.pollUnsafe()), [
      Exit.succeed([0, 1, { created: true }]),
      Exit.succeed([0, 2])
    ])
  })

  it("keeps I131 under faults", () => {
    let calls = 0
    for (const seed of seeds) {
      const plan = drawPlan(seed, { nodes: 3, faultMs: 6000 })
      const { happenings, timeline, violation } = simulatePlan({
        ...plan,
        begin: "founded",
        hasCalm: false,
        workload: { ...plan.workload, nested: true, thinkMs: 200 }
      })
      assert.isNull(violation, `seed ${seed}: ${JSON.stringify(violation)}\n${timeline}`)
      calls += happenings["nested txn answered"] ?? 0
    }
    assert.isAbove(calls, 20)
  }, 900_000)
})
