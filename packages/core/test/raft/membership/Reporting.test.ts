/** Reports of nodes about themselves and their cluster. */
import { assert, describe, it } from "@effect/vitest"
import { readiness, readStatus } from "../../../src/service/NodeStatus.ts"
import { put } from "../Entries.ts"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"
import { accepted, append, peer, rejected } from "../PeerMessages.ts"
import { reportOn } from "../reportOn.ts"
import { index } from "../rules/Logs.ts"
import { node as id } from "../rules/Voters.ts"
import { installed, kept, piece, prepared, snapshot } from "../SnapshotMessages.ts"

const beat = { _tag: "HeartbeatDue" } as const
const ready = (harness: NodeHarness) => readiness(harness.node, false, false)
const status = (harness: NodeHarness) => readStatus(harness.node, false, false)
const entries = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, i) => put(2, from + i))

describe("a follower", () => {
  it("is ready once it has applied what the leader has committed, and not by its own commit index", () => {
    const harness = new NodeHarness({ log: [1, 1] }).deliver(
      append({ from: 2, term: 2, previous: [2, 5000], committed: 5000 })
    )
    assert.deepStrictEqual([ready(harness).leader, ready(harness).applied], [true, false], "its log ends before")
    assert.deepStrictEqual([status(harness).commit, status(harness).applied], [index(5000), index(0)])
    harness.deliver(
      append({ from: 2, term: 2, previous: [1, 2], entries: entries(3, 5000), committed: 5000, round: 2 })
    )
    while (harness.node.machine.applied < 5000) harness.deliver({ _tag: "GoOn" })
    assert.isTrue(ready(harness).applied)
  })

  it("stays ready while some entries always wait, as long as none of them waits for long", () => {
    const harness = new NodeHarness({ log: [1, 1] }).deliver(
      append({ from: 2, term: 2, previous: [1, 2], entries: entries(3, 10), committed: 10 })
    )
    // The leader is always ten entries ahead of what it has sent.
    for (let i = 1; i < 30; i++) {
      harness.elapse(100).deliver(
        append({
          from: 2,
          term: 2,
          previous: [2, 10 * i],
          entries: entries(10 * i + 1, 10 * i + 10),
          committed: 10 * i + 20,
          round: i + 1
        })
      )
      assert.isTrue(ready(harness).applied, `after ${i} heartbeats`)
    }
    for (let i = 30; i < 42; i++) {
      harness.elapse(100).deliver(append({ from: 2, term: 2, previous: [2, 9000], committed: 9000, round: i + 1 }))
    }
    assert.isFalse(ready(harness).applied, "an election timeout behind")
  })

  it("is not ready while a snapshot arrives, and says how far that is", () => {
    const harness = new NodeHarness({ log: [1, 1] }).deliver(
      append({ from: 2, term: 2, previous: [1, 2], committed: 2 })
    ).persist()
    assert.isTrue(ready(harness).applied)
    const id = snapshot(2, 10)
    harness.deliver(piece({ from: 2, term: 2, id, offset: 0, length: 100 }), kept(id, 100))
    assert.isFalse(ready(harness).applied)
    assert.deepStrictEqual(status(harness).snapshot, { receivedBytes: 100, sizeBytes: 300 })
    harness.deliver(piece({ from: 2, term: 2, id, offset: 100, length: 200 }), kept(id, 300), prepared(id))
    assert.isFalse(ready(harness).applied)
    harness.deliver(installed(id))
    assert.deepStrictEqual([ready(harness).applied, status(harness).snapshot], [true, null])
  })

  it("calls members unhealthy that it cannot reach while there is no leader", () => {
    const harness = new NodeHarness({ log: [1] })
    harness.unreachable.add(id(3))
    const seen = status(harness).members.map((member) => [member.connected, member.healthy])
    assert.deepStrictEqual(seen, [[true, null], [true, null], [false, false]])
    harness.deliver(append({ from: 2, term: 1, previous: [1, 1] }))
    assert.isNull(status(harness).members[2]!.healthy, "the leader may reach it, and only it can say")
  })
})

describe("a leader", () => {
  const answers = (harness: NodeHarness, round: number, ...from: ReadonlyArray<number>) =>
    harness.deliver(
      ...from.map((one) => accepted({ from: one, term: harness.node.term, index: harness.node.log.last, round }))
    )

  it("counts on no voter before it has heard from it, and on none that died in the term before", () => {
    const harness = new NodeHarness({ log: [1] }).lead([2])
    assert.deepStrictEqual([reportOn(harness, 2).healthy, reportOn(harness, 3).lastContactMs], [null, null])
    answers(harness, 1, 2)
    assert.deepStrictEqual([reportOn(harness, 2).healthy, reportOn(harness, 3).healthy], [true, null])
    assert.strictEqual(status(harness).failureTolerance, 0)
    answers(harness, 1, 3)
    assert.strictEqual(status(harness).failureTolerance, 1)
  })

  it("does not count on a voter that needs a snapshot, and says how far that is", () => {
    const harness = new NodeHarness({ log: Array.from({ length: 8 }, () => 1) }).lead([2, 3])
    answers(harness, 1, 2)
    harness.node.log.dropUpTo(index(6))
    harness.deliver(rejected({ from: 3, term: harness.node.term, index: 8, hint: [0, 0], round: 1 }))
    assert.deepStrictEqual([reportOn(harness, 3).healthy, status(harness).failureTolerance], [false, 0])
    assert.deepStrictEqual(reportOn(harness, 3).snapshot, { receivedBytes: 0, sizeBytes: null })
    assert.strictEqual(reportOn(harness, 3).lag, 3, "entries of the log, and not what was there before it")
  })

  it("does not count on a voter that is behind for an election timeout", () => {
    const harness = new NodeHarness({ log: [1] }).lead([2, 3])
    answers(harness, 1, 2, 3)
    const { last } = harness.node.log
    harness.propose("k")
    for (let round = 2; round < 32; round++) {
      harness.elapse(100).deliver(beat, accepted({ from: 3, term: harness.node.term, index: last, round }))
      answers(harness, round, 2)
    }
    assert.isAbove(30 * 100, 2 * electionTimeout)
    assert.deepStrictEqual([reportOn(harness, 2).healthy, reportOn(harness, 3).healthy], [true, false])
  })

  it("tells members that ask", () => {
    const harness = new NodeHarness({ log: [1] }).lead([2, 3])
    const message = { _tag: "AdminRequest", id: 5, hops: 1, remainingMs: 100, command: { _tag: "Report" } } as const
    harness.take("AdminReply")
    harness.deliver(peer(2, message))
    const [reply] = harness.take("AdminReply")
    assert.deepStrictEqual(reply?.message, {
      _tag: "AdminReply",
      id: 5,
      result: { _tag: "Reported", report: harness.node.leadership!.report() }
    })
  })
})
