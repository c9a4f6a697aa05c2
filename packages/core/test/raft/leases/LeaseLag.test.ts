/** Leases and timed keys while a node's state is behind its log, or its clock behind its state. */
import { assert, describe, it, vi } from "@effect/vitest"
import type { Key } from "../../../src/domain/Entry.ts"
import { withTime } from "../../../src/service/TimeLeft.ts"
import { accepted, append } from "../PeerMessages.ts"
import { term } from "../rules/Logs.ts"
import { allowed, heartbeat, type Leading, leading, lease, ttl, withLease } from "./Leading.ts"

/** A follower answers a heartbeat, but has written its log only up to `index`. */
const beatBehind = (harness: Leading, index = harness.node.commit): void => {
  harness.beat().persist()
  const { round } = harness.take("AppendRequest").at(-1)!.message
  harness.deliver(accepted({ from: 2, term: harness.node.term, index, round }))
}

describe("a leader with entries that it has not applied", () => {
  it("does not end a new lease in place of a revoked one with the same id", () => {
    const harness = withLease().pass(allowed - 2 * heartbeat)
    harness.run({ _tag: "EndLease", lease, expired: false })
    harness.run({ _tag: "GrantLease", lease, ttl, owner: null })
    for (let i = 0; i < 5; i++) beatBehind(harness)
    assert.isTrue(harness.pass(ttl / 2).hasLease)
    assert.isFalse(harness.pass(ttl).hasLease)
  })

  it("acknowledges no keep-alive of a lease whose revocation is in the log", () => {
    const harness = withLease()
    harness.run({ _tag: "EndLease", lease, expired: false })
    const answers = harness.keepAlive()
    beatBehind(harness)
    harness.pass(2 * heartbeat)
    assert.deepStrictEqual(answers, [{ _tag: "LeaseTimes", times: [null] }])
  })

  it("keeps a lease alive whose grant a follower may have answered already", () => {
    const harness = leading()
    const applying = vi.spyOn(harness.node.applying, "run").mockReturnValue()
    harness.run({ _tag: "GrantLease", lease, ttl, owner: null })
    const answers = harness.settle().keepAlive()
    harness.settle()
    applying.mockRestore()
    harness.pass(2 * heartbeat)
    assert.deepStrictEqual(answers, [{ _tag: "LeaseTimes", times: [ttl] }])
  })

  it("ends timed keys while others are set all the time", () => {
    const harness = leading()
    harness.set("a", { ttl: 500 })
    harness.settle()
    const lasts = [harness.node.log.last]
    for (let i = 0; i < 20; i++) {
      harness.set(`k${i}`, { ttl: 60_000 })
      lasts.push(harness.node.log.last)
      beatBehind(harness, lasts.at(-3))
    }
    assert.isUndefined(harness.node.machine.get("a" as Key))
  })
})

describe("the time that a key has left", () => {
  it("does not grow when its leader is elected again", () => {
    const harness = leading()
    harness.set("a", { ttl: 9000 })
    harness.settle().pass(8000).deliver(append({ from: 3, term: 9, previous: [2, harness.node.log.last] }))
    harness.lead().settle().pass(2000)
    assert.isUndefined(harness.node.machine.get("a" as Key))
  })

  it("does not grow by being read", () => {
    const harness = leading()
    harness.set("a", { ttl: 9000 })
    const { assembly, node } = harness.settle().pass(8000)
    assert.isBelow(withTime(assembly, node.machine.get("a" as Key)!).expiresInMs!, 1500)
  })

  it("follows from the log until a heartbeat tells the time", () => {
    const harness = leading()
    harness.set("a", { ttl: 9000 })
    const { assembly, node } = harness.settle().elapse(60_000)
    node.machine.leases.advance({ term: term(9), ms: 1000 })
    assert.isAbove(withTime(assembly, node.machine.get("a" as Key)!).expiresInMs!, 8000)
  })
})

it("a leader ends a great number of keys no faster than checkpoints write their deletion", () => {
  const harness = leading({ maxDirtyBytes: 8_000_000 })
  const { machine } = harness.node
  for (let i = 0; i < 2500; i++) harness.set(`k${i}`, { ttl: 100 })
  harness.settle()
  machine.freeze()
  machine.thaw()
  harness.pass(1000)
  assert.strictEqual(machine.ends.timedCount, 500)
  machine.freeze()
  machine.thaw()
  harness.pass(100)
  assert.strictEqual(machine.ends.timedCount, 0)
})
