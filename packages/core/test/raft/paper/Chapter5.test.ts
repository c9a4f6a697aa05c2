/**
 * Chapter 5 of the thesis, log compaction, sentence by sentence, and the rules of figure 5.3 (InstallSnapshot). The
 * sentences are paraphrased; the state lies on disk and a checkpoint of it is what the thesis calls a snapshot, which
 * is made into a stream of bytes only for followers that need one (§5.2).
 */
import { assert, describe, it } from "@effect/vitest"
import { cluster } from "../Clusters.ts"
import { configure, put } from "../Entries.ts"
import { NodeHarness } from "../NodeHarness.ts"
import { accepted, append, rejected } from "../PeerMessages.ts"
import { at, index, term } from "../rules/Logs.ts"
import { node as id } from "../rules/Voters.ts"
import {
  askedOf,
  checkpoint,
  installed,
  kept,
  piece,
  prepared,
  progress,
  repliesOf,
  snapshot
} from "../SnapshotMessages.ts"

const beat = { _tag: "HeartbeatDue" } as const
const keepsOne = { logEntries: 1 }

/** A follower of n2 in term 1 that has entries 1 to `last`, committed up to `committed`. */
const follower = (last: number, committed: number) => {
  const entries = Array.from({ length: last }, (_, i) => put(1, i + 1))
  const harness = new NodeHarness({ term: 1, limits: keepsOne })
  harness.deliver(append({ from: 2, term: 1, previous: [0, 0], entries, committed })).persist()
  harness.take("AppendReply")
  return harness
}

/**
 * A leader of three in term 2 with entries 1 to 6 committed. n3 was away for long, and the entries that it lacks are
 * dropped.
 */
const leader = () => {
  const harness = new NodeHarness({ log: [1, 1, 1, 1, 1], term: 1, limits: keepsOne }).lead([2])
  harness.deliver(accepted({ from: 2, term: 2, index: 6, round: 1 }))
  for (let i = 0; i < 25; i++) harness.elapse(100).deliver(beat, accepted({ from: 2, term: 2, index: 6, round: 1 + i }))
  checkpoint(harness)
  assert.strictEqual(harness.node.log.base.index, index(5))
  harness.take("AppendRequest")
  harness.asked.length = 0
  return harness
}

/** n3 returns, and has none of the remaining entries. */
const lagging = (harness: NodeHarness) =>
  harness.deliver(
    rejected({ from: 3, term: 2, index: 5, hint: [1, 2], round: 26 }),
    accepted({ from: 2, term: 2, index: 6, round: 26 })
  )

const pieces = (harness: NodeHarness) =>
  harness.take("SnapshotPiece").map(({ message, to }) => `${to} ${message.offset} ${message.data.length}`)

describe("§5.1, what a server drops, and what it keeps", () => {
  it("each server compacts its log on its own, follower or leader, and only what is committed and in its state", () => {
    const harness = follower(10, 6)
    checkpoint(harness)
    assert.deepStrictEqual(harness.compacted, [index(6)])
    assert.strictEqual(harness.node.log.first, index(7))
    // The rest is committed, applied, and in no checkpoint yet.
    harness.deliver(append({ from: 2, term: 1, previous: [1, 10], committed: 10 }))
    assert.strictEqual(harness.node.log.first, index(7))
  })

  it("index and term of the last entry dropped are kept: the first one after it is checked against them", () => {
    const harness = follower(6, 6)
    checkpoint(harness)
    assert.deepStrictEqual(harness.node.log.base, at(1, 5))
    harness.deliver(append({ from: 2, term: 1, previous: [1, 6], entries: [put(1, 7)] })).persist()
    assert.deepStrictEqual(
      harness.take("AppendReply").slice(-1).map(({ message }) => [message.matched, message.index]),
      [
        [true, index(7)]
      ]
    )
    const other = follower(7, 6)
    checkpoint(other)
    other.deliver(append({ from: 3, term: 3, previous: [2, 7], entries: [put(3, 8)] })).persist()
    assert.deepStrictEqual(other.take("AppendReply").map(({ message }) => message.matched), [false])
  })

  it("the configuration kept with the state is the last one up to its index, and not a later one of the log", () => {
    const harness = follower(3, 3)
    harness.deliver(
      append({
        from: 2,
        term: 1,
        previous: [1, 3],
        entries: [configure(1, 4, cluster(5)), configure(1, 5, cluster(3, 1))],
        committed: 4
      })
    ).persist()
    const { meta } = harness.node.machine.freeze()
    assert.strictEqual(meta.applied.index, index(4))
    assert.lengthOf(meta.membership.members, 5)
    assert.lengthOf(harness.node.membership.members, 4)
  })

  it("entries are kept for followers that are a little behind, as long as these are heard of", () => {
    const harness = new NodeHarness({ log: [1, 1, 1, 1, 1], term: 1, limits: keepsOne }).lead([2])
    harness.deliver(
      accepted({ from: 2, term: 2, index: 6, round: 1 }),
      accepted({ from: 3, term: 2, index: 3, round: 1 })
    )
    checkpoint(harness)
    assert.strictEqual(harness.node.log.base.index, index(3))
  })

  it("a log is compacted when it has outgrown a fixed size, by count or by bytes", () => {
    const byCount = follower(10, 10)
    checkpoint(byCount)
    assert.isAbove(Number(byCount.node.log.base.index), 0)
    const within = new NodeHarness({ term: 1, limits: { logEntries: 100, logBytes: 1_000_000 } })
    const many = (first: number, last: number) =>
      Array.from({ length: last - first + 1 }, (_, i) => put(1, first + i, `k${"x".repeat(500)}`))
    within.deliver(append({ from: 2, term: 1, previous: [0, 0], entries: many(1, 90), committed: 90 })).persist()
    checkpoint(within)
    assert.deepStrictEqual(within.compacted, [])
    const byBytes = new NodeHarness({ term: 1, limits: { logEntries: 100, logBytes: 10_000 } })
    byBytes.deliver(append({ from: 2, term: 1, previous: [0, 0], entries: many(1, 90), committed: 90 })).persist()
    checkpoint(byBytes)
    assert.isAbove(Number(byBytes.node.log.base.index), 0)
  })
})

describe("§5.1, figure 5.3: a leader and a follower that needs what was dropped", () => {
  it("the leader sends a snapshot when the next entry that a follower needs is gone", () => {
    const harness = leader()
    lagging(harness)
    assert.deepStrictEqual(askedOf(harness), ["build"])
    assert.lengthOf(harness.take("AppendRequest").filter(({ message }) => message.entries.length > 0), 0)
    harness.snapshot = snapshot(2, 6, 50_000)
    harness.deliver({ _tag: "SnapshotBuilt" })
    assert.deepStrictEqual(askedOf(harness), ["read n3 0"])
  })

  it("in pieces in their order, a window of them at a time", () => {
    const harness = leader()
    lagging(harness)
    harness.snapshot = snapshot(2, 6, 1_000_000)
    harness.deliver({ _tag: "SnapshotBuilt" })
    const sent: Array<string> = []
    for (let i = 0; i < 10; i++) {
      const [asked] = askedOf(harness)
      if (asked === undefined) break
      const offset = Number(asked.split(" ")[2])
      const data = new Uint8Array(32 * 1024)
      harness.deliver({ _tag: "SnapshotRead", to: id(3), id: harness.snapshot, offset, data })
      sent.push(...pieces(harness))
    }
    assert.deepStrictEqual(sent, ["n3 0 32768", "n3 32768 32768", "n3 65536 32768", "n3 98304 32768"])
    harness.deliver(progress({ from: 3, term: 2, id: harness.snapshot, offset: 32_768 }))
    assert.deepStrictEqual(askedOf(harness), ["read n3 131072"])
  })

  it("writes go on while a snapshot is built and sent (§5.1.1)", () => {
    const harness = leader()
    lagging(harness)
    const ends = harness.propose("k")
    harness.persist().deliver(accepted({ from: 2, term: 2, index: 7, round: 26 }))
    assert.deepStrictEqual(ends.map((end) => end._tag), ["Applied"])
  })

  // scenario: S11
  // fails-with: builds-once
  it("one snapshot is built at a time; one that the log has outgrown meanwhile is followed by another", () => {
    const harness = leader()
    lagging(harness)
    assert.deepStrictEqual(askedOf(harness), ["build"])
    harness.elapse(100).deliver(beat, accepted({ from: 2, term: 2, index: 6, round: 27 }))
    assert.deepStrictEqual(askedOf(harness), [], "it is under way")
    harness.snapshot = snapshot(1, 4)
    harness.deliver({ _tag: "SnapshotBuilt" })
    assert.deepStrictEqual(askedOf(harness), ["build"], "the log begins after it")
    harness.snapshot = snapshot(2, 6)
    harness.deliver({ _tag: "SnapshotBuilt" })
    assert.deepStrictEqual(askedOf(harness), ["read n3 0"])
  })

  it("a leader that hears of a newer term in an answer steps down", () => {
    const harness = leader().deliver(progress({ from: 3, term: 3, id: snapshot(2, 6), offset: 0 }))
    assert.deepStrictEqual([harness.node.role, harness.node.term], ["Follower", term(3)])
  })

  it("when the follower has all of it, appends go on after its last entry", () => {
    const harness = leader()
    lagging(harness)
    harness.snapshot = snapshot(2, 6)
    harness.deliver({ _tag: "SnapshotBuilt" })
    harness.take("AppendRequest")
    harness.deliver(progress({ from: 3, term: 2, id: harness.snapshot, offset: 300, progress: "done" }))
    harness.propose("k")
    const sent = harness.take("AppendRequest").filter(({ message, to }) => to === id(3) && message.entries.length > 0)
    assert.deepStrictEqual(sent.map(({ message }) => message.previous), [at(2, 6)])
  })
})

describe("figure 5.3, the receiver", () => {
  const ten = snapshot(1, 10)

  // scenario: S09
  // fails-with: keeps-silent-to-older-snapshots
  it("1. refuses what comes from an older term, and says its own", () => {
    const harness = new NodeHarness({ log: [1], term: 1 }).deliver(append({ from: 3, term: 4, previous: [1, 1] }))
      .persist()
    harness.take("AppendReply")
    harness.deliver(piece({ from: 2, term: 1, id: ten, offset: 0, length: 100 }))
    assert.deepStrictEqual(askedOf(harness), [])
    assert.deepStrictEqual(harness.take("AppendReply").map(({ message, to }) => [to, message.term, message.matched]), [
      [id(2), term(4), false]
    ])
  })

  it("2. begins with the first piece, and with no other", () => {
    const harness = follower(1, 1).deliver(piece({ from: 2, term: 1, id: ten, offset: 100, length: 100 }))
    assert.deepStrictEqual(askedOf(harness), [])
    assert.deepStrictEqual(repliesOf(harness), ["n2 receiving 0"])
    harness.deliver(piece({ from: 2, term: 1, id: ten, offset: 0, length: 100 }))
    assert.deepStrictEqual(askedOf(harness), ["receive 10", "append 100"])
  })

  it("3. puts each piece where it belongs: one from elsewhere is not kept", () => {
    const harness = follower(1, 1).deliver(
      piece({ from: 2, term: 1, id: ten, offset: 0, length: 100 }),
      piece({ from: 2, term: 1, id: ten, offset: 200, length: 100 })
    )
    harness.deliver(
      piece({ from: 2, term: 1, id: ten, offset: 0, length: 100 }),
      piece({ from: 2, term: 1, id: ten, offset: 100, length: 100 })
    )
    assert.deepStrictEqual(askedOf(harness), ["receive 10", "append 100", "append 100"])
  })

  it("4. answers, and waits for more until it has all", () => {
    const harness = follower(1, 1).deliver(piece({ from: 2, term: 1, id: ten, offset: 0, length: 100 }))
    harness.deliver(kept(ten, 100))
    assert.deepStrictEqual(repliesOf(harness), ["n2 receiving 100"])
    harness.deliver(piece({ from: 2, term: 1, id: ten, offset: 100, length: 200 }), kept(ten, 300))
    assert.include(askedOf(harness), "prepare")
    assert.deepStrictEqual(repliesOf(harness), ["n2 installing 300"])
  })

  it("5. gives up what it has of an older snapshot, and ignores one that is older than that", () => {
    const harness = follower(1, 1).deliver(
      piece({ from: 2, term: 1, id: ten, offset: 0, length: 100 }),
      piece({ from: 2, term: 1, id: snapshot(1, 20), offset: 0, length: 50 })
    )
    assert.deepStrictEqual(askedOf(harness), ["receive 10", "append 100", "receive 20", "append 50"])
    harness.deliver(piece({ from: 2, term: 1, id: ten, offset: 0, length: 100 }))
    assert.deepStrictEqual(askedOf(harness), [])
  })

  it("5. takes nothing of one that its state has already", () => {
    const harness = follower(12, 12).deliver(piece({ from: 2, term: 1, id: ten, offset: 0, length: 100 }))
    assert.deepStrictEqual(askedOf(harness), [])
    assert.deepStrictEqual(repliesOf(harness), ["n2 done 300"])
    assert.strictEqual(harness.node.machine.applied, index(12))
  })

  // scenario: S08
  // fails-with: throws-its-log-away
  it("6. if its log has the snapshot's last entry, all entries after it stay", () => {
    const harness = follower(12, 3).deliver(piece({ from: 2, term: 1, id: ten, offset: 0, length: 100 }))
    assert.deepStrictEqual(repliesOf(harness), ["n2 done 300"])
    assert.deepStrictEqual([harness.node.log.last, harness.node.commit], [index(12), index(10)])
    // The same when the log has caught up while the snapshot was put in place.
    const late = follower(1, 1)
    install(late)
    late.deliver(
      append({
        from: 2,
        term: 1,
        previous: [1, 1],
        entries: Array.from({ length: 11 }, (_, i) => put(1, i + 2)),
        committed: 4
      }),
      installed(ten)
    )
    assert.deepStrictEqual([late.node.log.last, late.node.commit], [index(12), index(10)])
  })

  it("7. else the whole log is thrown away", () => {
    const harness = follower(1, 1)
    harness.deliver(
      append({ from: 3, term: 2, previous: [1, 1], entries: Array.from({ length: 12 }, (_, i) => put(2, i + 2)) })
    ).persist()
    install(harness, 3)
    harness.deliver(installed(snapshot(3, 10)))
    assert.deepStrictEqual(harness.node.log.lastId, at(3, 10))
    assert.strictEqual(harness.node.log.first, index(11))
  })

  it("8. the state is the snapshot's, and so is the configuration", () => {
    const harness = follower(1, 1)
    harness.deliver(append({ from: 2, term: 1, previous: [1, 1], entries: [configure(1, 2, cluster(3, 1))] }))
    install(harness)
    harness.deliver(installed(ten, cluster(5)))
    assert.deepStrictEqual([harness.node.machine.applied, harness.node.commit], [index(10), index(10)])
    assert.strictEqual(Number(harness.node.machine.revision), 7)
    assert.lengthOf(harness.node.membership.members, 5)
    assert.isFalse(harness.node.memberships.isChanging)
  })

  it("nothing is applied between the decision to install and its end, and the old state answers until then", () => {
    const harness = follower(3, 2)
    install(harness)
    harness.deliver(append({ from: 2, term: 1, previous: [1, 3], committed: 3 }))
    assert.strictEqual(harness.node.machine.applied, index(2))
    harness.deliver(installed(ten))
    assert.strictEqual(harness.node.machine.applied, index(10))
  })

  it("a checkpoint that is under way is waited for", () => {
    const harness = follower(3, 3)
    harness.node.machine.freeze()
    harness.deliver(piece({ from: 2, term: 1, id: ten, offset: 0, length: 300 }), kept(ten, 300), prepared(ten))
    assert.notInclude(askedOf(harness), "install")
    harness.node.machine.thaw()
    harness.deliver({ _tag: "Checkpointed" })
    assert.include(askedOf(harness), "install")
  })

  // scenario: S09
  // fails-with: candidates-wait-for-votes
  it("pieces of a newer term have a newer leader, which is followed; a leader installs none", () => {
    const harness = follower(1, 1).deliver(piece({ from: 3, term: 2, id: ten, offset: 0, length: 100 })).persist()
    assert.strictEqual(harness.node.term, term(2))
    assert.deepStrictEqual(askedOf(harness), ["receive 10", "append 100"])
    const candidate = follower(1, 1).elapse(3000).deliver({ _tag: "ElectionDue" })
    assert.strictEqual(candidate.node.role, "Candidate")
    candidate.deliver(piece({ from: 3, term: 2, id: ten, offset: 0, length: 100 }))
    assert.strictEqual(candidate.node.role, "Follower")
    const leading = leader()
    leading.deliver(piece({ from: 3, term: 2, id: ten, offset: 0, length: 100 }))
    assert.deepStrictEqual([leading.node.role, askedOf(leading)], ["Leader", []])
  })

  // scenario: S09
  // fails-with: leaders-install
  it("a node that leads when its snapshot is ready throws it away", () => {
    const harness = new NodeHarness({ log: [1], term: 1 }).deliver(append({ from: 3, term: 1, previous: [1, 1] }))
      .persist()
    harness.deliver(piece({ from: 3, term: 1, id: ten, offset: 0, length: 300 }), kept(ten, 300))
    harness.lead([2])
    harness.deliver(prepared(ten))
    assert.include(askedOf(harness), "abandon")
    assert.notInclude(askedOf(harness), "install")
  })

  it("what turns out damaged, or of another cluster, is thrown away and said to be", () => {
    const harness = follower(1, 1).deliver(piece({ from: 2, term: 1, id: ten, offset: 0, length: 300 }), kept(ten, 300))
    repliesOf(harness)
    harness.deliver({ _tag: "SnapshotRefused", id: ten, malformed: true })
    assert.deepStrictEqual(repliesOf(harness), ["n2 damaged 0"])
    harness.deliver(piece({ from: 2, term: 1, id: ten, offset: 0, length: 300 }), kept(ten, 300))
    repliesOf(harness)
    harness.deliver(prepared(ten, { clusterId: "d".repeat(32) as never }))
    assert.deepStrictEqual(repliesOf(harness), ["n2 damaged 0"])
    assert.strictEqual(harness.node.machine.applied, index(1))
  })
})

/** All pieces are there, prepared, and being installed. */
const install = (harness: NodeHarness, termOf = 1) => {
  const id = snapshot(termOf, 10)
  harness.deliver(
    piece({ from: termOf === 1 ? 2 : 3, term: termOf, id, offset: 0, length: 300 }),
    kept(id, 300),
    prepared(id)
  ).persist()
  assert.include(askedOf(harness), "install")
}
