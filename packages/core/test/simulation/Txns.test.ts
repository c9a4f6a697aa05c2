/** Transactions on the nodes of a cluster. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, get, leaderOf, record, sentBy, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import type { LeaseId } from "../../src/domain/Lease.ts"
import { Guard, Op } from "../../src/Txn.ts"

const commits = Effect.flatMap(DistKv, (kv) => Effect.map(kv.status, ({ commit }) => commit))

describe("a txn", () => {
  it("has its responses on every node, and costs no log entry if it only reads", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    cluster.call(leader, set("large", "x".repeat(1024 * 1024)))
    for (const id of [leader, ...followersOf(cluster)]) {
      const write = DistKv.use((kv) =>
        kv.txn({ then: [Op.set("a", id), ...Array.from({ length: 8 }, () => Op.get("large"))] })
      )
      // More than fits into a message between nodes.
      assert.lengthOf(cluster.call(id, write).responses, 9)
      const before = cluster.call(leader, commits)
      const read = DistKv.use((kv) => kv.txn({ if: [Guard.value("a", "=", id)], then: [Op.get("a")], else: [] }))
      assert.isTrue(cluster.call(id, read).succeeded)
      assert.strictEqual(cluster.call(leader, commits), before)
    }
  })

  it("that only reads waits for a leader, and shows what others have acknowledged", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const [follower] = followersOf(cluster)
    cluster.call(follower, set("a", "1"))
    cluster.isolate(follower)
    const read = DistKv.use((kv) =>
      Effect.map(kv.txn({ then: [Op.get("a")] }), ({ responses }) => Buffer.from(responses[0]!.value).toString())
    )
    cluster.call(leader, set("a", "2"))
    const call = cluster.fork(follower, read)
    cluster.run(100)
    assert.isUndefined(call.pollUnsafe())
    cluster.heal()
    cluster.until("the answer", () => call.pollUnsafe() !== undefined)
    assert.deepStrictEqual(call.pollUnsafe(), Exit.succeed("2"))
  })

  it("attaches keys, and tells every node which lease is missing", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const attach = DistKv.use((kv) => kv.txn({ then: [Op.set("a", "1", { ttl: "1 hour" })] }, { timeout: 1000 }))
    for (const id of [leader, ...followersOf(cluster)]) {
      assert.strictEqual(tagOf(cluster.exit(id, attach)), "success")
      const missing = DistKv.use((kv) =>
        Effect.flip(kv.txn({ then: [Op.set("b", "1", { ttl: 1000 }), Op.set("c", "1", { lease: 7 })] }))
      )
      assert.deepInclude(cluster.call(id, missing), { _tag: "LeaseNotFound", lease: 7 as LeaseId })
    }
    assert.strictEqual(tagOf(cluster.exit(leader, get("b"))), "KeyNotFound")
  })

  /** Sends a txn whose first read names the revision that another write reaches between its check and its entry. */
  const overtaken = () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const [follower] = followersOf(cluster)
    const { revision } = cluster.call(follower, set("large", "x".repeat(1024 * 1024)))
    const reads = Array.from({ length: 40 }, () => Op.get("large", { atRevision: revision }))
    const then = [Op.set("done", ""), Op.get("tick", { atRevision: revision + 1 }), ...reads]
    let isHeld = true
    const packets = record(cluster, ({ message }) => isHeld && message._tag === "ForwardRequest")
    const call = cluster.fork(follower, DistKv.use((kv) => Effect.flip(kv.txn({ then }, { timeout: 30_000 }))))
    cluster.until("the proposal", () => sentBy(packets, follower, "ForwardRequest").length > 0)
    cluster.call(leader, set("tick", ""))
    isHeld = false
    cluster.until("the answer", () => call.pollUnsafe() !== undefined)
    const error = Effect.runSync(call.pollUnsafe()!)
    return { error, revision, done: tagOf(cluster.exit(leader, get("done"))) }
  }

  it("is refused if a revision that it reads is reached only after its reads were measured", () => {
    const { done, error, revision } = overtaken()
    assert.deepStrictEqual([error._tag, done], ["InvalidRequest", "KeyNotFound"])
    assert.include(error.message, `revision ${revision + 1} is in the future`)
  })

  // fails-with: executed-txn-says-session-expired
  it("says that its outcome is unknown if a compaction takes its responses, and only a repeat finds it expired", () => {
    const cluster = SimCluster.make({ nodes: 1 })
    const kv = cluster.call(leaderOf(cluster), Effect.service(DistKv))
    const { session } = cluster.call("n1", kv.openSession())
    const { revision } = cluster.call("n1", kv.set("price", "1"))
    const then = [Op.set("order", ""), Op.get("price", { atRevision: revision })]
    const txn = Effect.flip(kv.txn({ then }, { idempotencyKey: { session, sequence: 1 } }))
    // The txn and the compaction wait behind this write, and so are committed together.
    cluster.node("n1").disk.logDevice.faults.minDelayMs = 50
    const calls = [kv.compact(1), Effect.delay(txn, 5), Effect.delay(kv.compact(revision + 1), 20)] as const
    const [, first] = cluster.call("n1", Effect.all(calls, { concurrency: "unbounded" }))
    assert.deepStrictEqual([first._tag, cluster.call("n1", txn)._tag], ["OutcomeUnknown", "SessionExpired"])
    assert.strictEqual(cluster.call("n1", kv.get("order")).version, 1)
  })

  it("says that its outcome is unknown if the leader is cut off, and happens once at most", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    cluster.call(leader, set("count", "0"))
    cluster.isolate(leader)
    const count = DistKv.use((kv) =>
      kv.txn({ if: [Guard.value("count", "=", "0")], then: [Op.set("count", "1")], else: [Op.set("count", "2")] }, {
        timeout: 500
      })
    )
    assert.strictEqual(tagOf(cluster.exit(leader, count)), "OutcomeUnknown")
    cluster.converge()
    assert.include(["0", "1"], cluster.call(leader, get("count")))
  })
})
