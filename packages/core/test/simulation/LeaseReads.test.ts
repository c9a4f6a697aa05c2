/** Reads by the leader's lease (thesis §6.4.1), with a stated bound on the drift of clocks. */
import { SimCluster } from "@distkv/simulator"
import type { SimHostOptions } from "@distkv/simulator/internal"
import { followersOf, get, leaderOf, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { DistKv, type ReadOptions } from "../../src/DistKv.ts"
import type { LogIndex, Term } from "../../src/domain/Position.ts"
import type { Consistency } from "../../src/index.ts"

const T = 300

/** The value, and at which level it was read. */
const read = (key: string, consistency: Consistency = "lease", options: ReadOptions = {}) =>
  Effect.flatMap(DistKv, (kv) =>
    Effect.map(
      kv.get(key, { ...options, consistency }),
      (entry) => `${Buffer.from(entry.value).toString()} ${entry.consistency}`
    ))

const withLeases = (drift: number, clocks?: (node: string) => SimHostOptions, seed = 1, nodes = 3) =>
  SimCluster.make({ nodes, seed, settings: { clockDrift: drift }, ...(clocks === undefined ? {} : { clocks }) })

/** A cluster whose leader holds a lease, with `x` set. */
const leased = (cluster: SimCluster): string => {
  const leader = leaderOf(cluster)
  cluster.call(leader, set("x", "1"))
  cluster.until("a lease", () => cluster.call(leader, read("x")) === "1 lease")
  return leader
}

/** Cuts the leader off, waits until another has written, and reads at the deposed one all the while. */
const staleReadsOf = (cluster: SimCluster, leader: string): number => {
  cluster.call(leader, set("x", "1"))
  cluster.run(T)
  cluster.isolate(leader)
  let stale = 0
  let written = false
  const others = cluster.ids.filter((id) => id !== leader)
  const write = () => others.map((id) => cluster.fork(id, set("x", `by ${id}`, { timeout: 300 })))
  let writes = write()
  for (let i = 0; i < 600; i++) {
    written ||= writes.some((fiber) => fiber.pollUnsafe()?._tag === "Success")
    if (i % 40 === 0) writes = write()
    const wasWritten = written
    const fiber = cluster.fork(leader, read("x", "lease", { timeout: 100 }))
    cluster.run(2)
    if (wasWritten && fiber.pollUnsafe()?._tag === "Success") stale++
  }
  assert.isTrue(written, "another leader has written")
  return stale
}

describe("lease reads", () => {
  it("are served by the leader at once, without a message, and say so", () => {
    const cluster = withLeases(0.01)
    const leader = leased(cluster)
    const rounds = cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.metrics)).readRounds
    for (let i = 0; i < 100; i++) assert.strictEqual(cluster.call(leader, read("x"), 1), "1 lease")
    assert.strictEqual(cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.metrics)).readRounds, rounds)
    const absent = cluster.exit(
      leader,
      Effect.flip(Effect.flatMap(DistKv, (kv) => kv.get("y", { consistency: "lease" })))
    )
    assert.isTrue(
      absent._tag === "Success" && absent.value._tag === "KeyNotFound" && absent.value.consistency === "lease"
    )
  })

  it("are linearizable ones, and say so, on followers and where no bound is stated", () => {
    const cluster = withLeases(0.01)
    leased(cluster)
    for (const follower of followersOf(cluster)) {
      assert.strictEqual(cluster.call(follower, read("x")), "1 linearizable")
    }
    const without = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(without)
    without.call(leader, set("x", "1"))
    without.run(1000)
    assert.strictEqual(without.call(leader, read("x")), "1 linearizable")
  })

  // fails-with: takes-all-clocks-for-equal
  it("RD07 are never stale while clocks keep within the bound, whichever of them is slow", () => {
    const fast = 1.5
    for (let seed = 1; seed <= 3; seed++) {
      const probe = withLeases(2, undefined, seed)
      const expected = leaderOf(probe)
      // The leader's clock is slow and the others' fast, by all that the bound allows.
      const clocks = (node: string) => ({ rate: node === expected ? 0.5 : fast })
      const cluster = withLeases(fast / 0.5 - 1, clocks, seed)
      cluster.start()
      if (cluster.leader() !== expected) {
        cluster.call(cluster.leader()!, Effect.flatMap(DistKv, (kv) => kv.transferLeadership(expected)))
      }
      // Such a lease is shorter than the heartbeats are apart on a slow clock: most reads need a round of contact.
      cluster.run(2 * T)
      assert.strictEqual(cluster.leader(), expected)
      assert.strictEqual(staleReadsOf(cluster, expected), 0)
    }
  })

  it("RD07 may be stale beyond the bound: that is what it is for", () => {
    let stale = 0
    for (let seed = 1; seed <= 3; seed++) {
      const cluster = withLeases(0, (node) => ({ rate: node === "n1" ? 0.4 : 1.6 }), seed)
      cluster.start()
      if (cluster.leader() !== "n1") {
        cluster.call(cluster.leader()!, Effect.flatMap(DistKv, (kv) => kv.transferLeadership("n1")))
      }
      cluster.run(2 * T)
      if (cluster.leader() === "n1") stale += staleReadsOf(cluster, "n1")
    }
    assert.isAbove(stale, 0, "a bound that does not hold shows")
  })

  // scenario: RD09
  // fails-with: lease-outlives-the-order
  it("end with the order to campaign, and do not come back in that term", () => {
    const cluster = withLeases(0.01)
    const leader = leased(cluster)
    const [target] = followersOf(cluster)
    // The order is on its way for long: the transfer is given up before it arrives.
    cluster.network.filter = ({ message }) => message._tag === "TimeoutNow" ? "hold" : "deliver"
    const transfer = cluster.fork(leader, Effect.flatMap(DistKv, (kv) => kv.transferLeadership(target)))
    cluster.run(1)
    assert.strictEqual(cluster.call(leader, read("x")), "1 linearizable", "the lease ends first")
    cluster.until("the end of the transfer", () => transfer.pollUnsafe() !== undefined)
    assert.strictEqual(tagOf(transfer.pollUnsafe()!), "OutcomeUnknown")
    cluster.run(2 * T)
    assert.strictEqual(cluster.leader(), leader)
    assert.strictEqual(cluster.call(leader, read("x")), "1 linearizable", "the order may still arrive")
    cluster.network.filter = ({ from, to, message }) =>
      message._tag === "AppendReply" && (from === leader || to === leader) ? "drop" : "deliver"
    cluster.network.release()
    cluster.until("the successor", () => cluster.leader() === target)
    cluster.call(target, set("x", "2"))
    const late = cluster.exit(leader, read("x", "lease", { timeout: 200 }))
    assert.isFalse(late._tag === "Success" && late.value.startsWith("1"))
  })

  it("RD09 a read during a transfer is current or fails, whatever its level", () => {
    for (let seed = 1; seed <= 4; seed++) {
      const cluster = withLeases(0.01, undefined, seed)
      const leader = leased(cluster)
      const [target] = followersOf(cluster)
      cluster.fork(leader, Effect.flatMap(DistKv, (kv) => kv.transferLeadership(target)))
      const write = cluster.fork(target, set("x", "2"))
      for (let i = 0; i < 200; i++) {
        const isWritten = write.pollUnsafe() !== undefined
        const reads = (["lease", "linearizable"] as const).map((level) => cluster.fork(leader, read("x", level)))
        cluster.run(1)
        if (!isWritten) continue
        for (const fiber of reads) {
          const exit = fiber.pollUnsafe()
          assert.isFalse(exit?._tag === "Success" && exit.value.startsWith("1"), "older than a write that was answered")
        }
      }
      assert.strictEqual(cluster.leader(), target)
      assert.strictEqual(cluster.call(leader, get("x")), "2")
    }
  })

  it("a voter that has just started votes for nobody, as it may have promised not to", () => {
    const cluster = withLeases(0.01)
    const leader = leased(cluster)
    const [restarted, other] = followersOf(cluster)
    cluster.crash(restarted)
    cluster.restart(restarted)
    cluster.isolate(leader)
    const { term } = cluster.node(restarted).disk
    cluster.deliver(other, restarted, {
      _tag: "VoteRequest",
      term: (term + 1) as Term,
      preVote: false,
      transfer: false,
      lastLog: { term, index: 99 as LogIndex }
    })
    cluster.run(T / 2)
    assert.strictEqual(cluster.node(restarted).disk.term, term)
  })
})
