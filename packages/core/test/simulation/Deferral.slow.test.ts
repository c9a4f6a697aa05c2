/** A leader sends at once only to as many followers as a quorum needs. */
import { SimCluster } from "@distkv/simulator"
import { defaultTiming, followersOf, get, joinAsLearner, leaderOf, record, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import { maxDeferredBytes, minWaitMs } from "../../src/raft/rules/Deferral.ts"

type Call = Effect.Effect<unknown, unknown, DistKv>

const startCluster = (nodes = 3) => {
  const cluster = SimCluster.make({ nodes, settings: defaultTiming })
  const leader = leaderOf(cluster)
  cluster.call(leader, set("k", "v"))
  cluster.run(4000)
  /** Makes one call after the other, and returns the milliseconds of each. */
  const time = (call: Call, count: number, at = leader): ReadonlyArray<number> =>
    Array.from({ length: count }, () => {
      const began = cluster.now
      cluster.call(at, call)
      return cluster.now - began
    })
  /** The followers with the number of their appends during these calls, the most first. */
  const countAppends = (call: Call, count: number) => {
    const packets = record(cluster)
    time(call, count)
    const appends = packets.filter(({ message }) => message._tag === "AppendRequest")
    return cluster.ids.filter((id) => id !== leader)
      .map((id) => ({ id, appends: appends.filter(({ to }) => to === id).length }))
      .sort((a, b) => b.appends - a.appends)
  }
  return { cluster, leader, time, countAppends }
}

const mean = (values: ReadonlyArray<number>): number => values.reduce((sum, value) => sum + value) / values.length

const write = set("k", "v")
const calls: ReadonlyArray<readonly [string, Call]> = [["writes", write], ["reads", get("k")]]

describe("a leader", () => {
  it.each([3, 5])("of %i nodes sends every write to a quorum, and batches to the others", (nodes) => {
    const { countAppends, time } = startCluster(nodes)
    time(write, 50)
    const counts = countAppends(write, 200).map(({ appends }) => appends)
    const needed = (nodes - 1) / 2
    assert.isAtMost(counts.reduce((sum, count) => sum + count), 200 * needed + 60 * needed)
    assert.isAbove(counts.at(-1)!, 0)
  })

  it.each(calls)("delays %s once, and briefly, if the follower that gets them hangs", (_, call) => {
    const { cluster, time } = startCluster()
    const before = time(call, 50)
    const usual = Math.max(...before)
    for (const id of followersOf(cluster)) {
      cluster.pause(id)
      const times = time(call, 21).toSorted((a, b) => b - a)
      assert.isAtMost(times[0]!, minWaitMs + 2 * usual)
      assert.isAtMost(mean(times.slice(1)), 1.5 * mean(before))
      cluster.resume(id)
      cluster.run(5)
    }
  })

  it.each([0, 1])("prefers the follower with the faster link (%i is slow)", (slow) => {
    const { cluster, leader, time } = startCluster()
    const usual = Math.max(...time(write, 50))
    cluster.network.slow(leader, followersOf(cluster)[slow]!, 12)
    time(write, 20)
    assert.isAtMost(Math.max(...time(write, 100)), 2 * usual)
  })

  // fails-with: slow-leader-counts-as-served
  it("asks both followers if its own disk is slow", () => {
    const { cluster, leader, time } = startCluster()
    const usual = mean(time(write, 50))
    cluster.node(leader).disk.logDevice.faults.minDelayMs = 50
    time(write, 100)
    assert.isAtMost(mean(time(write, 50)), 2 * usual)
  })

  // fails-with: rounds-with-commits-are-not-answered
  it("gets an answer to a round that also announces a commit", () => {
    const { time } = startCluster()
    assert.isBelow(Math.max(...time(Effect.andThen(write, get("k")), 20)), minWaitMs)
  })

  it("defers no large values", () => {
    const { countAppends } = startCluster()
    assert.isAtLeast(countAppends(set("k", "v".repeat(maxDeferredBytes)), 20)[1]!.appends, 20)
  })
})

describe.each(["slow voter", "learner"])("a %s, which no quorum needs,", (kind) => {
  const promptMs = 30
  const start = () => {
    const started = startCluster()
    const { cluster, leader, time } = started
    const id = kind === "learner" ? "n4" : followersOf(cluster)[0]
    if (kind === "learner") {
      cluster.addNode(id, "await")
      cluster.restart(id)
      cluster.call(id, joinAsLearner(leader))
    }
    cluster.network.slow(leader, id, 5)
    time(write, 20, id)
    cluster.run(4000)
    const watch = (key: string): Array<number> => {
      const seen: Array<number> = []
      const changes = Stream.filter(
        Stream.unwrap(Effect.map(DistKv, (kv) => kv.watch({ key }))),
        (one) => one._tag === "Changes"
      )
      cluster.fork(id, Stream.runForEach(changes, () => Effect.sync(() => seen.push(cluster.now))))
      return seen
    }
    /** Five times, since a heartbeat may help once. */
    const expectPrompt = (key: string, seen: ReadonlyArray<number>): void => {
      for (let n = seen.length + 1, end = n + 5; n < end; n++) {
        cluster.call(leader, set(key, "v"))
        cluster.until("the event", () => seen.length === n, promptMs)
      }
    }
    return { ...started, id, watch, expectPrompt }
  }

  // fails-with: read-index-brings-no-entries, awaited-revision-is-not-asked-for
  it("answers its callers without waiting for a heartbeat", () => {
    const { cluster, id, leader, time } = start()
    for (let n = 0; n < 5; n++) {
      const { revision: minRevision } = cluster.call(leader, write)
      assert.isAtMost(time(get("k", { consistency: "stale", minRevision }), 1, id)[0]!, promptMs)
      cluster.call(leader, write)
      for (const call of [get("k"), write]) assert.isAtMost(time(call, 1, id)[0]!, promptMs)
    }
  })

  // fails-with: new-ranges-are-not-reported, new-ranges-miss-earlier-entries, watched-entries-are-deferred
  it.each([0, 100])("hears at once of a watched key, and not of others (%i further watches)", (further) => {
    const { countAppends, cluster, expectPrompt, id, watch } = start()
    for (let n = 0; n < further; n++) watch(`w${n}`)
    const seen = watch("w5")
    expectPrompt("w5", seen)
    cluster.run(2000)
    expectPrompt("w5", seen)
    assert.isAtMost(countAppends(write, 20).find((one) => one.id === id)!.appends, 2)
    expectPrompt("a", watch("a"))
  })

  // fails-with: no-reply-without-a-session, one-copy-finds-its-entry
  it("answers a write without a session, and both copies of a write that a client has repeated", () => {
    const { cluster, id, time } = start()
    cluster.crash(id)
    cluster.restart(id)
    cluster.run(2000)
    const began = cluster.now
    const { session } = cluster.call(id, Effect.flatMap(DistKv, (kv) => kv.openSession()))
    const copy = set("k", "v", { idempotencyKey: { session, sequence: 1 } })
    time(Effect.all([copy, copy], { concurrency: 2 }), 1, id)
    assert.isAtMost(cluster.now - began, 3 * promptMs)
    cluster.run(100)
    assert.strictEqual(cluster.view.node(cluster.node(id).id).pending.writes, 0)
  })

  it("has each write within a third of the election timeout", () => {
    const { cluster, id, leader } = start()
    for (let n = 0; n < 5; n++) {
      cluster.call(leader, set("k", `${n}`))
      cluster.run(333)
      assert.strictEqual(cluster.call(id, get("k", { consistency: "stale" })), `${n}`)
    }
  })
})
