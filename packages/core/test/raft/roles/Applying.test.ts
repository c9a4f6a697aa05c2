/** Applying that lags behind committing. The backlog is bounded, and reads that need it wait. */
import { assert, describe, it } from "@effect/vitest"
import { spareBytes } from "../../../src/raft/log/RaftLog.ts"
import { put } from "../Entries.ts"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"
import { accepted, append, peer } from "../PeerMessages.ts"
import { index, term } from "../rules/Logs.ts"

describe("a leader whose applying is slow", () => {
  // scenario: C12
  // fails-with: takes-writes-without-end serves-what-it-has
  it("takes writes until so many wait to be applied, lets reads wait, and goes on when it has caught up", () => {
    const harness = new NodeHarness({ log: [1, 1, 1], term: 1, limits: { pendingWrites: 4 } })
    harness.lead([2])
    // What was in the log before the start has to be read back, which takes its time.
    harness.node.log.evict(index(3), 0)
    harness.deliver(accepted({ from: 2, term: 2, index: 4 }))
    assert.deepStrictEqual([harness.node.commit, harness.node.machine.applied], [index(4), index(0)])
    const reads = harness.read()
    const { round } = harness.take("AppendRequest").at(-1)!.message
    harness.deliver(accepted({ from: 2, term: 2, index: 4, round }))
    const ends = Array.from({ length: 20 }, (_, i) => {
      const write = harness.propose(`k${i}`)
      harness.persist().deliver(accepted({ from: 2, term: 2, index: Number(harness.node.log.last), round }))
      return write
    })
    assert.isAtMost(harness.node.commit - harness.node.machine.applied, 4 * 4 + 1)
    const refused = ends.flat().map((end) => end._tag === "Failed" ? end.error._tag : end._tag)
    assert.isAbove(refused.length, 0)
    assert.deepStrictEqual([...new Set(refused)], ["Overloaded"])
    assert.lengthOf(reads, 0)
    harness.deliver({ _tag: "EntriesRead", to: null, entries: [put(1, 1), put(1, 2), put(1, 3)] })
    assert.strictEqual(harness.node.machine.applied, harness.node.commit)
    assert.deepStrictEqual(reads, [null])
    const last = harness.propose("last")
    harness.persist().deliver(accepted({ from: 2, term: 2, index: Number(harness.node.log.last), round }))
    assert.deepStrictEqual(last.map((end) => end._tag), ["Applied"])
  })
})

describe("a follower whose state is written more slowly than the cluster writes", () => {
  const entries = Array.from({ length: 40 }, (_, i) => put(1, i + 1))

  // scenario: C12
  // fails-with: applies-without-end
  it("stops applying until a checkpoint has made room, and goes on acknowledging", () => {
    const harness = new NodeHarness({ term: 1, maxDirtyBytes: 1000 })
    const { machine } = harness.node
    harness.deliver(append({ from: 2, term: 1, previous: [0, 0], entries, committed: 40 })).persist()
    assert.strictEqual(harness.take("AppendReply").at(-1)?.message.index, index(40))
    assert.isBelow(Number(machine.applied), 12)
    for (let checkpoints = 0; machine.applied < 40; checkpoints++) {
      assert.isAtMost(machine.dirtyBytes, 2500)
      assert.isBelow(checkpoints, 8)
      machine.freeze()
      machine.thaw()
      harness.deliver({ _tag: "Checkpointed" })
    }
  })

  // scenario: C12
  // fails-with: keeps-what-is-not-applied
  it("keeps no more than a window of the log in memory, and reads the rest again", () => {
    const harness = new NodeHarness({ term: 1, maxDirtyBytes: 1000, limits: { logWindowBytes: 500 } })
    harness.deliver(append({ from: 2, term: 1, previous: [0, 0], entries, committed: 40 })).persist().deliver({
      _tag: "GoOn"
    })
    const first = Number(harness.node.machine.applied) + 1
    assert.isUndefined(harness.node.log.entryAt(index(first)))
    assert.isDefined(harness.node.log.entryAt(index(40)))
    harness.node.machine.freeze()
    harness.node.machine.thaw()
    harness.deliver({ _tag: "Checkpointed" })
    assert.deepStrictEqual(harness.asked, [`entries ${first} to 40`])
  })

  it("lets others campaign first while much waits to be applied, and leads if no other does", () => {
    const harness = new NodeHarness({ term: 1, maxDirtyBytes: 1000, limits: { pendingWrites: 4 } })
    harness.deliver(append({ from: 2, term: 1, previous: [0, 0], entries, committed: 40 })).persist()
    for (let time = 0; time < 3; time++) {
      harness.elapse(2 * electionTimeout).deliver({ _tag: "ElectionDue" })
      assert.strictEqual(harness.node.role, "Follower", `${time}`)
    }
    harness.elapse(2 * electionTimeout).deliver({ _tag: "ElectionDue" })
    assert.strictEqual(harness.node.role, "Candidate")
  })
})

describe("the log in memory", () => {
  it("keeps only the last applied entries on a follower", () => {
    const valueBytes = 16 * 1024
    const harness = new NodeHarness({ term: 1 })
    const { log } = harness.node
    const entries = Array.from({ length: 40 }, (_, i) => put(1, i + 1, "k", valueBytes))
    harness.deliver(append({ from: 2, term: 1, previous: [0, 0], entries, committed: 10 })).persist()
    assert.strictEqual(log.windowFirst, index(11))
    harness.deliver(append({ from: 2, term: 1, previous: [1, 40], committed: 40 }))
    assert.closeTo(log.windowBytes, spareBytes - valueBytes / 2, valueBytes / 2)
  })

  it("keeps on a leader what a follower still lacks", () => {
    const harness = new NodeHarness().lead()
    const { log, machine, term } = harness.node
    for (let i = 0; i < 400; i++) harness.propose("k".repeat(500))
    harness.persist().deliver(accepted({ from: 2, term, index: log.last }), accepted({ from: 3, term, index: 10 }))
    assert.deepStrictEqual([machine.applied, log.windowFirst], [log.last, index(11)])
    harness.deliver(accepted({ from: 3, term, index: log.last }))
    assert.isAtMost(log.windowBytes, spareBytes)
  })
})

describe("a turn", () => {
  const entries = Array.from({ length: 40 }, (_, i) => put(1, i + 1))

  // fails-with: applies-by-number
  it("applies no more than its share, whatever waits, and asks for the next one", () => {
    const harness = new NodeHarness({ term: 1, turnWork: 10 * 1024 })
    const { machine } = harness.node
    harness.deliver(append({ from: 2, term: 1, previous: [0, 0], entries, committed: 40 }))
    assert.isAtMost(Number(machine.applied), 10)
    for (let turns = 1; machine.applied < 40; turns++) {
      assert.isAtMost(Number(machine.applied), 10 * turns)
      const { applied } = machine
      harness.deliver({ _tag: "GoOn" })
      assert.isAbove(machine.applied, applied)
    }
  })

  it("applies no more of what was read back from the log", () => {
    const harness = new NodeHarness({ log: Array.from({ length: 40 }, () => 1), term: 1, turnWork: 10 * 1024 })
    harness.node.log.evict(index(40), 0)
    harness.deliver(append({ from: 2, term: 1, previous: [1, 40], committed: 40 }), {
      _tag: "EntriesRead",
      to: null,
      entries
    })
    assert.isBelow(Number(harness.node.machine.applied), 11)
    while (harness.node.machine.applied < 40) harness.deliver({ _tag: "GoOn" })
    assert.deepStrictEqual(harness.asked, [])
  })

  it("lets its messages go before it applies anything", () => {
    const harness = new NodeHarness({ term: 1 })
    const applied: Array<number> = []
    Object.assign(harness.node.parts.transport, { flush: () => void applied.push(harness.node.machine.applied) })
    harness.deliver(append({ from: 2, term: 1, previous: [0, 0], entries, committed: 40 }))
    assert.deepStrictEqual([applied[0], harness.node.machine.applied], [0, index(40)])
  })
})

describe("a leader whose state is written more slowly than the cluster writes", () => {
  it("hands over to one that keeps up, and knows at any time what is not committed", () => {
    const limits = { pendingWrites: 4, logWindowBytes: 500 }
    const harness = new NodeHarness({ log: [1, 1, 1], term: 1, maxDirtyBytes: 1000, limits }).lead()
    const { round } = harness.take("AppendRequest").at(-1)!.message
    for (let i = 0; i < 40; i++) harness.propose(`k${i}`)
    harness.persist()
    for (let last = 4; last <= Number(harness.node.log.last); last += 4) {
      harness.deliver(accepted({ from: 2, term: 2, index: last, round }))
    }
    assert.strictEqual(harness.node.commit, harness.node.log.last)
    assert.isTrue(harness.node.applying.isBehind())
    assert.strictEqual(harness.node.leadership?.held()["uncommitted bytes"], 0)
    harness.deliver(
      ...[2, 3].map((from) =>
        peer(from, { _tag: "LinkReport", term: term(2), links: [], version: "", full: from === 2 })
      )
    )
    harness.deliver(accepted({ from: 3, term: 2, index: Number(harness.node.log.last), round }))
    const last = Number(harness.node.log.last)
    for (let time = 0; time < 5; time++) {
      const heartbeats = harness.elapse(400).deliver({ _tag: "HeartbeatDue" }).take("AppendRequest")
      const newest = heartbeats.at(-1)!.message.round
      harness.deliver(
        accepted({ from: 2, term: 2, index: last, round: newest }),
        accepted({ from: 3, term: 2, index: last, round: newest })
      )
      // The others' first reports may predate their knowledge of the commit index.
      if (time < 4) assert.isNull(harness.node.leadership!.resignation)
    }
    harness.elapse(100).deliver({ _tag: "HeartbeatDue" })
    assert.deepStrictEqual(harness.take("TimeoutNow").map(({ to }) => to), ["n3"])
  })
})
