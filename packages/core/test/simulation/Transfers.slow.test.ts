/** Leadership transfer (thesis §3.10) under load, in whole simulated clusters. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, get, leaderOf, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { DistKv } from "../../src/DistKv.ts"

const T = 300

const transferTo = (to?: string, timeout = 5000) =>
  Effect.flatMap(DistKv, (kv) => kv.transferLeadership(to, { timeout }))

/** Writes from all nodes, one every `everyMs`; what became of them, and the longest time without an answer. */
class Load {
  readonly failures: Array<string> = []
  acknowledged = 0
  longestGapMs = 0
  private readonly cluster: SimCluster
  private readonly everyMs: number
  private readonly from: ReadonlyArray<string>
  private waiting: Array<{ readonly poll: () => string | null }> = []
  private written = 0
  private answeredAt: number

  constructor(cluster: SimCluster, from: ReadonlyArray<string> = cluster.ids, everyMs = 2) {
    this.cluster = cluster
    this.from = from
    this.everyMs = everyMs
    this.answeredAt = cluster.now
  }

  /** Goes on for so long. */
  run(ms: number): this {
    for (let passed = 0; passed < ms; passed += this.everyMs) {
      this.write()
      this.cluster.run(this.everyMs)
      this.look()
    }
    return this
  }

  /** Waits for the answers. */
  finish(): this {
    this.cluster.until("all answers", () => {
      this.look()
      return this.waiting.length === 0
    }, 10_000)
    return this
  }

  /** Every acknowledged write is in the store, as often as it was written. */
  audit(at: string): void {
    const { entries } = this.cluster.call(at, Effect.flatMap(DistKv, (kv) => kv.list({ limit: 10_000, prefix: "w" })))
    assert.isTrue(entries.every((entry) => entry.version === 1), "written twice")
    assert.isAtLeast(entries.length, this.acknowledged)
  }

  private write(): void {
    const id = this.from[this.written % this.from.length]!
    const fiber = this.cluster.fork(id, set(`w${this.written++}`, "x"))
    this.waiting.push({
      poll: () => {
        const exit = fiber.pollUnsafe()
        return exit === undefined ? null : tagOf(exit)
      }
    })
  }

  private look(): void {
    let answered = false
    this.waiting = this.waiting.filter(({ poll }) => {
      const tag = poll()
      if (tag === null) return true
      if (tag === "success") {
        answered = true
        this.acknowledged++
      } else this.failures.push(tag)
      return false
    })
    if (!answered) return
    this.longestGapMs = Math.max(this.longestGapMs, this.cluster.now - this.answeredAt)
    this.answeredAt = this.cluster.now
  }
}

describe("leadership transfer", () => {
  it("T01 under load leaves a gap of less than an election time-out, and no failed write", () => {
    for (let seed = 1; seed <= 2; seed++) {
      const cluster = SimCluster.make({ nodes: 3, seed })
      const leader = leaderOf(cluster)
      const { term } = cluster.view.node(cluster.node(leader).id).last!
      const [target] = followersOf(cluster)
      const load = new Load(cluster).run(100)
      const transfer = cluster.fork(leader, transferTo(target))
      load.run(2 * T).finish()
      assert.strictEqual(tagOf(transfer.pollUnsafe()!), "success")
      assert.strictEqual(cluster.leader(), target)
      assert.strictEqual(cluster.view.node(cluster.node(target).id).last!.term, term + 1, "one election, won at once")
      assert.deepStrictEqual(load.failures, [])
      assert.isAtMost(load.longestGapMs, T)
      load.audit(target)
    }
  })

  it("T02 brings a lagging target up first, and loses nothing of what was held meanwhile", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const [target] = followersOf(cluster)
    // What holds entries does not get there; heartbeats do.
    cluster.network.filter = ({ message, to }) =>
      to === target && message._tag === "AppendRequest" && message.entries.length > 0 ? "drop" : "deliver"
    const load = new Load(cluster, [leader]).run(150)
    const transfer = cluster.fork(leader, transferTo(target))
    load.run(20)
    assert.isUndefined(transfer.pollUnsafe())
    cluster.network.filter = null
    load.run(2 * T).finish()
    assert.strictEqual(tagOf(transfer.pollUnsafe()!), "success")
    assert.strictEqual(cluster.leader(), target)
    assert.deepStrictEqual(load.failures, [])
    load.audit(target)
  })

  it("T02 to a target that does not catch up in time is given up, and writes go on", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const [target] = followersOf(cluster)
    cluster.network.filter = ({ message, to }) =>
      to === target && message._tag === "AppendRequest" && message.entries.length > 0 ? "drop" : "deliver"
    const load = new Load(cluster, [leader]).run(50)
    const transfer = cluster.fork(leader, transferTo(target))
    load.run(2 * T).finish()
    assert.strictEqual(tagOf(transfer.pollUnsafe()!), "DeadlineExceeded")
    assert.strictEqual(cluster.leader(), leader)
    assert.deepStrictEqual(load.failures, [])
    assert.isAtMost(load.longestGapMs, T + 100)
  })

  it("T03 to a target that dies is given up within an election time-out, and nothing that was held is lost", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const [target, other] = followersOf(cluster)
    const load = new Load(cluster, [leader, other]).run(50)
    cluster.network.filter = ({ message }) => message._tag === "TimeoutNow" ? "drop" : "deliver"
    const transfer = cluster.fork(leader, transferTo(target))
    load.run(5)
    cluster.crash(target)
    cluster.network.filter = null
    load.run(2 * T).finish()
    assert.strictEqual(tagOf(transfer.pollUnsafe()!), "OutcomeUnknown")
    assert.strictEqual(cluster.leader(), leader)
    assert.deepStrictEqual(load.failures, [])
    assert.isAtMost(load.longestGapMs, T + 100)
    load.audit(leader)
  })

  it("T08 three times among five nodes under load writes everything once, and fails nothing", () => {
    for (const seed of [1]) {
      const cluster = SimCluster.make({ nodes: 5, seed })
      leaderOf(cluster)
      const load = new Load(cluster).run(50)
      for (let i = 0; i < 3; i++) {
        const target = cluster.ids.filter((id) => id !== cluster.leader())[i]!
        // Asked of a node that does not lead: it passes the order on.
        const asked = cluster.ids.find((id) => id !== target && id !== cluster.leader())!
        const transfer = cluster.fork(asked, transferTo(target))
        load.run(T)
        assert.strictEqual(tagOf(transfer.pollUnsafe()!), "success")
        assert.strictEqual(cluster.leader(), target)
      }
      load.finish()
      assert.deepStrictEqual(load.failures, [])
      assert.isAtMost(load.longestGapMs, T)
      load.audit(cluster.leader()!)
    }
  })

  // fails-with: closes-without-handing-over
  it("T09 a leader that closes hands over, and no write of another node fails", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const load = new Load(cluster, followersOf(cluster)).run(50)
    // The others would also elect quickly once its links have closed, so the gap alone proves no transfer.
    const told: Array<string> = []
    cluster.network.filter = ({ message, to }) => {
      if (message._tag === "TimeoutNow") told.push(to)
      return "deliver"
    }
    cluster.node(leader).close()
    load.run(2 * T).finish()
    assert.isFalse(cluster.node(leader).isRunning)
    assert.deepStrictEqual([...new Set(told)], [cluster.leader()], "the new leader was told to campaign")
    assert.deepStrictEqual(load.failures, [])
    assert.isAtMost(load.longestGapMs, T)
    load.audit(cluster.leader()!)
  })

  it("of a leader whose disk hangs needs nothing of that disk, and comes before the leader is given up", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    cluster.run(2 * T)
    const load = new Load(cluster, followersOf(cluster)).run(50)
    cluster.node(leader).disk.logDevice.hang()
    load.run(1.4 * T)
    assert.notStrictEqual(cluster.leader(), leader, "before the leader steps down by itself")
    load.finish()
    assert.deepStrictEqual(load.failures, [])
    assert.isAtMost(load.longestGapMs, T)
    cluster.mend()
    assert.strictEqual(cluster.call(cluster.leader()!, get("w0")), "x")
  })

  it("answers who asks for it at the deadline that was given, however long the transfer takes", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const [target] = followersOf(cluster)
    cluster.network.filter = ({ message }) => message._tag === "TimeoutNow" ? "drop" : "deliver"
    const from = cluster.now
    const exit = cluster.exit(leader, transferTo(target, 60), 10_000)
    assert.strictEqual(tagOf(exit), "OutcomeUnknown")
    assert.isBelow(cluster.now - from, 60 + 2 * 50)
  })
})
