/** When a leader lets leases and timed keys end, and when it acknowledges a keep-alive. */
import { assert, describe, it } from "@effect/vitest"
import type { Key } from "../../../src/domain/Entry.ts"
import type { Term } from "../../../src/domain/Position.ts"
import { cluster } from "../Clusters.ts"
import { electionTimeout } from "../NodeHarness.ts"
import { accepted, append, peer } from "../PeerMessages.ts"
import { term } from "../rules/Logs.ts"
import { node as idOf } from "../rules/Voters.ts"
import { allowed, heartbeat, Leading, leading, lease, ttl, withLease } from "./Leading.ts"

describe("a leader", () => {
  it("ends a lease that is not kept alive, not early and soon", () => {
    const harness = withLease()
    const since = harness.now
    while (harness.hasLease && harness.now < since + 2 * ttl) harness.beat().settle()
    assert.isFalse(harness.hasLease)
    assert.isAtLeast(harness.now - since, allowed)
    assert.isBelow(harness.now - since, allowed + 4 * heartbeat)
    assert.deepStrictEqual(harness.logged("EndLease"), [{ _tag: "EndLease", lease, expired: true }])
  })

  it("acknowledges a keep-alive only after a quorum has answered a round that began after it", () => {
    const harness = withLease().beat()
    const { round } = harness.take("AppendRequest").at(-1)!.message
    const answers = harness.keepAlive()
    harness.deliver(accepted({ from: 2, term: 2, index: harness.node.log.last, round }))
    assert.deepStrictEqual(answers, [], "that round began before")
    harness.deliver(accepted({ from: 2, term: 2, index: harness.node.log.last, round: round + 1 }))
    assert.deepStrictEqual(answers, [{ _tag: "LeaseTimes", times: [ttl] }])
  })

  it("hands keep-alives on when it is deposed, and acknowledges none", () => {
    const harness = withLease()
    const answers = harness.keepAlive()
    harness.deliver(append({ from: 3, term: 9, previous: [0, 0] }))
    assert.deepStrictEqual(answers, [])
    assert.deepStrictEqual(harness.take("AdminRequest").map(({ message, to }) => [to, message.command._tag]), [
      [idOf(3), "LeaseTimes"]
    ])
  })

  it("keeps no lease alive before it has applied its first entry, since an earlier end may come", () => {
    const harness = new Leading({ log: [1], membership: cluster(3) })
    harness.lead()
    const answers = harness.keepAlive()
    const { round } = harness.take("AppendRequest").at(-1)!.message
    harness.deliver(accepted({ from: 2, term: 2, index: 1, round }))
    harness.beat()
    harness.deliver(accepted({ from: 2, term: 2, index: 1, round: round + 1 }))
    assert.deepStrictEqual(answers, [])
    harness.settle().beat().settle()
    assert.deepStrictEqual(answers, [{ _tag: "LeaseTimes", times: [null] }])
  })

  it("refuses to keep a lease alive from the moment its end is in the log", () => {
    const harness = withLease()
    while (harness.logged("EndLease").length === 0) {
      harness.beat()
      const { round } = harness.take("AppendRequest").at(-1)!.message
      harness.deliver(accepted({ from: 2, term: 2, index: harness.node.log.last, round }))
    }
    assert.isTrue(harness.hasLease, "the end is not applied yet")
    const answers = harness.keepAlive()
    harness.settle()
    assert.deepStrictEqual(answers, [{ _tag: "LeaseTimes", times: [null] }])
  })

  it("reads what has waited in the sockets during a pause before it ends a lease", () => {
    const harness = withLease()
    harness.elapse(10 * ttl).deliver({ _tag: "HeartbeatDue" })
    harness.settle().beat().settle()
    assert.deepStrictEqual(harness.logged("EndLease"), [])
    const answers = harness.keepAlive()
    harness.settle().pass(ttl / 2)
    assert.deepStrictEqual(answers, [{ _tag: "LeaseTimes", times: [ttl] }])
    assert.deepStrictEqual(harness.logged("EndLease"), [])
    harness.pass(ttl)
    assert.isFalse(harness.hasLease)
  })

  it("ends nothing without a quorum's answer to a round that began once the lease was due", () => {
    const harness = withLease()
    harness.pass(allowed - 3 * heartbeat)
    harness.beat()
    const { round } = harness.take("AppendRequest").at(-1)!.message
    for (let i = 0; i < 6; i++) {
      harness.beat().deliver(accepted({ from: 2, term: 2, index: harness.node.log.last, round }))
    }
    assert.deepStrictEqual(harness.logged("EndLease"), [])
    harness.settle().beat()
    assert.strictEqual(harness.logged("EndLease").length, 1)
  })

  it("ends nothing while it hands leadership over", () => {
    const harness = withLease()
    harness.pass(allowed - 2 * heartbeat)
    harness.set("a", { ttl: 1 })
    harness.settle().administer({ _tag: "Transfer", to: idOf(2) })
    const logged = harness.logged("AdvanceClock").length
    for (let i = 0; i < 8; i++) harness.beat().settle()
    assert.strictEqual(harness.node.role, "Leader")
    assert.deepStrictEqual(harness.logged("EndLease"), [])
    assert.strictEqual(harness.logged("AdvanceClock").length, logged)
  })

  it("gives every lease its whole time when it takes over", () => {
    const harness = withLease()
    harness.pass(ttl / 2)
    harness.deliver(append({ from: 3, term: 9, previous: [2, harness.node.log.last] }))
    harness.lead().settle()
    const since = harness.now
    while (harness.hasLease) harness.beat().settle()
    assert.isAtLeast(harness.now - since, allowed)
  })

  it("ends leases and keys also if the disk is full", () => {
    const harness = withLease()
    harness.set("a", { ttl: 500 })
    harness.settle().deliver({ _tag: "SpaceChanged", full: true, bytes: 0 })
    harness.pass(1000)
    assert.isUndefined(harness.node.machine.get("a" as Key))
    harness.pass(ttl)
    assert.isFalse(harness.hasLease)
  })
})

describe("the store's clock", () => {
  it("is in the log before a key is set with a time to live, and keys end by it", () => {
    const harness = leading()
    const since = harness.now
    harness.set("a", { ttl: 1000 })
    harness.settle()
    assert.strictEqual(harness.logged("AdvanceClock").length, 1)
    harness.set("b", { ttl: 1000 })
    assert.strictEqual(harness.settle().logged("AdvanceClock").length, 1, "it is recent enough")
    while (harness.node.machine.get("a" as Key) !== undefined) harness.beat().settle()
    assert.isAtLeast(harness.now - since, 1000)
    assert.isBelow(harness.now - since, 1500)
  })

  it("is logged soon after a term begins, and then more and more rarely", () => {
    const harness = leading()
    harness.set("a", { ttl: 100_000 })
    const times = harness.settle().pass(40_000).logged("AdvanceClock").map(({ ms }) => ms)
    const seconds = times.slice(1).map((ms, i) => Math.round((ms - times[i]!) / 1000))
    assert.deepStrictEqual(seconds, [1, 1, 2, 4, 9, 10, 10])
  })

  it("is logged when the leader closes, if keys live by it", () => {
    const close = { _tag: "Close", done: () => {} } as const
    assert.isEmpty(leading().pass(500).deliver(close).logged("AdvanceClock"))
    const harness = leading()
    harness.set("a", { ttl: 100_000 })
    const [first, last] = harness.settle().pass(500).deliver(close).logged("AdvanceClock")
    assert.closeTo(last!.ms - first!.ms, 500, 10)
  })

  it("deletes many keys that end together in bounded steps", () => {
    const harness = leading()
    for (let i = 0; i < 5000; i++) harness.set(`k${i}`, { ttl: 1000 })
    harness.settle().pass(2000)
    assert.strictEqual(harness.node.machine.counters.keys, 0)
    assert.isAtLeast(harness.logged("AdvanceClock").length, 4)
  })

  it("is told to followers while keys live by it, and goes on when another node leads", () => {
    const harness = leading().beat()
    assert.isUndefined(harness.take("AppendRequest").at(-1)!.message.clock)
    harness.set("a", { ttl: 10_000 })
    harness.settle().beat()
    const clock = harness.take("AppendRequest").at(-1)!.message.clock!
    assert.isAtLeast(clock, heartbeat / 2)
    const { last } = harness.node.log
    const message = { _tag: "AppendRequest", committed: last, round: 1, entries: [] } as const
    const previous = { term: term(2), index: last }
    harness.deliver(peer(3, { ...message, term: term(9), previous, clock: 7000 }))
    assert.isAtLeast(harness.assembly.storeClock.time(harness.now), 7000)
    harness.lead().settle().beat().settle()
    const since = harness.now
    assert.isAtMost(harness.assembly.storeClock.time(since), 7000 + 2 * heartbeat, "it stood still without a leader")
    while (harness.node.machine.get("a" as Key) !== undefined) harness.beat().settle()
    assert.isAtMost(harness.now - since, 4000)
  })

  it("believes a later term, even if its clock shows less", () => {
    const { assembly: { storeClock }, now } = leading()
    storeClock.hear({ term: 5 as Term, ms: 9000 }, now)
    storeClock.hear({ term: 6 as Term, ms: 8000 }, now)
    storeClock.hear({ term: 5 as Term, ms: 9500 }, now)
    assert.strictEqual(storeClock.time(now), 8000)
    assert.strictEqual(electionTimeout, 1000)
  })
})
