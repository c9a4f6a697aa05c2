import { assert, describe, it } from "@effect/vitest"
import { ownLevel } from "../../../src/domain/Features.ts"
import { cluster } from "../Clusters.ts"
import { put, putRecord } from "../Entries.ts"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"
import { accepted, append, peer, rejected, vote } from "../PeerMessages.ts"
import { reportOn } from "../reportOn.ts"
import { index, term } from "../rules/Logs.ts"
import { node as id } from "../rules/Voters.ts"

const beat = { _tag: "HeartbeatDue" } as const

/** A write of a caller of `n3`, the same each time. */
const forwarded = () =>
  peer(3, {
    _tag: "ForwardRequest",
    run: 1,
    id: 1,
    leaderTerm: term(2),
    hops: 1,
    remainingMs: 1000,
    record: putRecord("a")
  })

describe("a leader's commit", () => {
  it("counts no entry of an earlier term, though a majority has it (C01)", () => {
    const harness = new NodeHarness({ membership: cluster(5), log: [1, 2], term: 3 }).lead()
    harness.deliver(accepted({ from: 2, term: 4, index: 2 }), accepted({ from: 3, term: 4, index: 2 }))
    assert.strictEqual(harness.node.commit, index(0))
  })

  it("jumps over the entries of earlier terms to its own (C03)", () => {
    const harness = new NodeHarness({ membership: cluster(5), log: [1, 1, 2], term: 3 }).lead()
    harness.deliver(accepted({ from: 2, term: 4, index: 4 }), accepted({ from: 3, term: 4, index: 4 }))
    assert.strictEqual(harness.node.commit, index(4))
    assert.strictEqual(harness.node.machine.applied, index(4))
  })

  it("counts no learners (C07), and its own disk like any other voter's", () => {
    const harness = new NodeHarness({ membership: cluster(3, 2) }).lead([2])
    harness.deliver(accepted({ from: 4, term: 2, index: 1 }), accepted({ from: 5, term: 2, index: 1 }))
    assert.strictEqual(harness.node.commit, index(0))
    const ends = harness.propose("a")
    harness.deliver(accepted({ from: 2, term: 2, index: 1 }), accepted({ from: 2, term: 2, index: 2 }))
    assert.strictEqual(harness.node.commit, index(1), "the own disk does not hold the second yet")
    harness.deliver(accepted({ from: 3, term: 2, index: 2 }))
    assert.deepStrictEqual(ends.map((end) => end._tag), ["Applied"], "two others hold it durably")
  })

  it("of a node that is alone waits for its own disk", () => {
    const harness = new NodeHarness({ membership: cluster(1) }).elapse(3000).deliver({ _tag: "ElectionDue" }).persist()
    const ends = harness.propose("a")
    assert.lengthOf(ends, 0)
    harness.persist()
    assert.lengthOf(ends, 1)
  })
})

it("a leader forgets the level and the clock of a member that has left (I230)", () => {
  const harness = new NodeHarness({ membership: cluster(3, 1), level: ownLevel + 1, tellsLevels: false }).lead([2])
  const report = { _tag: "LinkReport", term: term(2), links: [], version: "test", full: false } as const
  harness.deliver(accepted({ from: 2, term: 2, index: 1 }))
  const timed = { ...report, level: ownLevel + 1, upgradeWallMs: 1 }
  harness.deliver(peer(2, timed), peer(4, timed))
  assert.hasAllKeys(harness.node.reportedLevels, [id(2), id(4)])
  assert.hasAllKeys(harness.node.reportedClocks, [id(2), id(4)])
  harness.administer({ _tag: "RemoveMember", id: id(4), force: true })
  harness.persist().deliver(accepted({ from: 2, term: 2, index: 2 }))
  for (let round = 2; round < 60; round++) {
    harness.elapse(100).deliver(beat, accepted({ from: 2, term: 2, index: 2, round }))
  }
  assert.hasAllKeys(harness.node.reportedLevels, [id(2)])
  assert.hasAllKeys(harness.node.reportedClocks, [id(2)])
})

describe("what a leader knows of its members' keys", () => {
  const report = (from: number, ...links: ReadonlyArray<readonly [to: number, accepts: boolean, connected: boolean]>) =>
    peer(from, {
      _tag: "LinkReport",
      term: term(2),
      links: links.map(([to, accepts, connected]) => ({ id: id(to), accepts, connected })),
      version: "test",
      full: false
    })
  const missing = (harness: NodeHarness, of: number) => reportOn(harness, of).missingKeys

  it("names a key that a member lacks, whether its owner is up or not, and on one side only", () => {
    const harness = new NodeHarness().lead([2]).deliver(
      accepted({ from: 2, term: 2, index: 1, round: 1 }),
      accepted({ from: 3, term: 2, index: 1, round: 1 })
    )
    harness.deliver(report(2, [1, true, true], [3, false, false]), report(3, [1, true, true], [2, true, false]))
    assert.deepStrictEqual([missing(harness, 2), missing(harness, 3)], [[id(3)], []])
    for (let i = 0; i < 25; i++) {
      harness.elapse(100).deliver(beat, accepted({ from: 2, term: 2, index: 1, round: i + 1 }))
    }
    assert.isFalse(reportOn(harness, 3).healthy)
    assert.deepStrictEqual(missing(harness, 2), [id(3)])
  })

  it("does not take a member that is down for one whose key is missing", () => {
    const harness = new NodeHarness().lead([2]).deliver(
      accepted({ from: 2, term: 2, index: 1, round: 1 }),
      accepted({ from: 3, term: 2, index: 1, round: 1 })
    )
    harness.deliver(report(2, [1, true, true], [3, true, false]), report(3, [1, true, true], [2, true, false]))
    assert.deepStrictEqual(missing(harness, 2), [id(3)], "both are up, and yet there is no connection")
    for (let i = 0; i < 25; i++) {
      harness.elapse(100).deliver(beat, accepted({ from: 2, term: 2, index: 1, round: i + 1 }))
    }
    assert.deepStrictEqual(missing(harness, 2), [])
    assert.deepStrictEqual(missing(harness, 3), [], "its last report is out of date")
  })
})

describe("a leader's replication", () => {
  it("is not moved by late or repeated rejections (R07)", () => {
    const harness = new NodeHarness({ log: [1, 1, 1], term: 1 }).lead([2])
    harness.deliver(accepted({ from: 2, term: 2, index: 4 }))
    const progress = () => {
      const { match, next } = harness.node.leadership!.progress.get(id(2))!
      return [match, next]
    }
    assert.deepStrictEqual(progress(), [4, 5])
    harness.deliver(
      rejected({ from: 2, term: 2, index: 3, hint: [1, 2] }),
      rejected({ from: 2, term: 2, index: 4, hint: [1, 1] }),
      accepted({ from: 2, term: 2, index: 2 })
    )
    assert.deepStrictEqual(progress(), [4, 5])
  })

  // fails-with: believes-who-forgot
  it("refuses a follower that comes back behind what it acknowledged (D09)", () => {
    const harness = new NodeHarness({ log: [1, 1, 1], term: 1 }).lead([2]).deliver(
      accepted({ from: 2, term: 2, index: 4, round: 1 }),
      accepted({ from: 3, term: 2, index: 4, round: 1 })
    )
    const known = (of: number) => reportOn(harness, of)
    harness.deliver(rejected({ from: 2, term: 2, index: 4, hint: [1, 2], round: 1 }))
    assert.isFalse(known(2).rolledBack, "a rejection may be older than the acknowledgement")
    for (let i = 0; i < 3; i++) harness.elapse(100).deliver(beat)
    harness.deliver(rejected({ from: 2, term: 2, index: 4, hint: [2, 4], round: 3 }))
    assert.isFalse(known(2).rolledBack, "it still has what it acknowledged")
    harness.deliver(
      rejected({ from: 2, term: 2, index: 4, hint: [1, 2], round: 3 }),
      accepted({ from: 3, term: 2, index: 4, round: 3 })
    )
    assert.deepStrictEqual([known(2).rolledBack, known(2).match, known(3).rolledBack], [true, index(0), false])
    assert.isFalse(known(2).healthy)
    harness.take("AppendRequest")
    harness.elapse(100).deliver(beat, accepted({ from: 2, term: 2, index: 4, round: 4 }))
    assert.deepStrictEqual(harness.take("AppendRequest").map(({ to }) => to), [id(3)], "it is sent nothing any more")
    const ends = harness.propose("a")
    harness.persist().deliver(accepted({ from: 2, term: 2, index: 5, round: 4 }))
    assert.deepStrictEqual([harness.node.commit, ends.length], [index(4), 0], "it counts in no quorum")
    harness.deliver(accepted({ from: 3, term: 2, index: 5, round: 4 }))
    assert.deepStrictEqual([harness.node.commit, ends.length], [index(5), 1])
  })

  it("finds the last common entry of a diverged log in one exchange for each term", () => {
    const harness = new NodeHarness({ log: [1, 1, 4, 4, 5, 5], term: 6 }).lead([2])
    harness.take("AppendRequest")
    harness.deliver(rejected({ from: 2, term: 7, index: 6, hint: [3, 6] }))
    const [probe] = harness.take("AppendRequest")
    assert.deepStrictEqual([probe!.message.previous.index, probe!.message.entries.length], [index(2), 5])
  })

  it("tries a link that takes nothing once in a heartbeat, not in every turn", () => {
    const harness = new NodeHarness().lead([2])
    harness.deliver(accepted({ from: 2, term: 2, index: 1 }), accepted({ from: 3, term: 2, index: 1 }))
    harness.unreachable.add(id(3))
    harness.propose("a")
    harness.refused = 0
    for (const key of ["b", "c", "d"]) harness.propose(key)
    assert.strictEqual(harness.refused, 0)
    harness.unreachable.clear()
    harness.take("AppendRequest")
    harness.elapse(100).deliver(beat)
    const [caughtUp] = harness.take("AppendRequest").filter(({ to }) => to === id(3))
    assert.lengthOf(caughtUp!.message.entries, 4)
  })

  it("tells the node that forwarded a write of its commit at once, and no other", () => {
    const harness = new NodeHarness().lead([2])
    harness.deliver(accepted({ from: 2, term: 2, index: 1 }), accepted({ from: 3, term: 2, index: 1 }))
    harness.deliver(forwarded())
    harness.persist()
    harness.take("AppendRequest")
    harness.deliver(accepted({ from: 2, term: 2, index: 2 }))
    assert.deepStrictEqual(harness.take("AppendRequest").map(({ to, message }) => [to, message.committed]), [[
      id(3),
      2
    ]])
    harness.deliver(accepted({ from: 3, term: 2, index: 2 }))
    assert.lengthOf(harness.take("AppendRequest"), 0)
  })

  it("logs nothing whose caller has given up, and says that it did not", () => {
    const harness = new NodeHarness().lead([2])
    const [message, ends] = harness.write("a", 100)
    harness.elapse(150).deliver(message).elapse(50).deliver({ _tag: "SweepDue" })
    assert.deepStrictEqual([harness.node.log.last, ends.map((end) => end._tag === "Failed" && end.error._tag)], [
      index(1),
      ["DeadlineExceeded"]
    ])
  })

  it("executes a repeated forwarded write once", () => {
    const harness = new NodeHarness().lead([2])
    harness.deliver(forwarded(), forwarded()).deliver(forwarded())
    assert.strictEqual(harness.node.log.last, index(2))
  })
})

describe("a leader", () => {
  it("steps down when it has not heard from a quorum for an election timeout (E16)", () => {
    const harness = new NodeHarness({ membership: cluster(5) }).lead()
    for (let i = 0; i < 5; i++) harness.elapse(electionTimeout / 4).deliver(beat)
    assert.deepStrictEqual([harness.node.role, harness.node.term, harness.node.leader], ["Follower", 2, null])
  })

  it("gives its followers time to be heard when it was stopped itself for less than that", () => {
    const harness = new NodeHarness().lead([2])
    harness.elapse(100).deliver(beat)
    harness.elapse(0.95 * electionTimeout).deliver(beat)
    assert.strictEqual(harness.node.role, "Leader")
    for (let i = 0; i < 6; i++) harness.elapse(100).deliver(beat)
    assert.strictEqual(harness.node.role, "Follower")
  })

  it("does not take a pause of its process for a stuck disk", () => {
    const harness = new NodeHarness().lead([2])
    harness.busySince = harness.now
    harness.elapse(2 * electionTimeout).deliver(beat)
    assert.strictEqual(harness.node.role, "Leader")
  })

  it("steps down when its disk is stuck (D04)", () => {
    const harness = new NodeHarness().lead([2])
    harness.busySince = harness.now
    for (let i = 1; i <= 16; i++) {
      harness.elapse(100).deliver(beat)
      if (harness.node.role === "Leader") {
        harness.deliver(
          accepted({ from: 2, term: 2, index: 1, round: i }),
          accepted({ from: 3, term: 2, index: 1, round: i })
        )
      }
    }
    assert.strictEqual(harness.node.role, "Follower")
  })

  it("settles nothing by stepping down; what its successor keeps succeeds, what it replaces goes again (CS10)", () => {
    const harness = new NodeHarness().lead([2])
    const kept = harness.propose("kept")
    const replaced = harness.propose("replaced")
    const lost = harness.propose("lost")
    harness.persist().deliver(accepted({ from: 2, term: 3, index: 0 }))
    assert.strictEqual(harness.node.role, "Follower")
    assert.deepStrictEqual([kept.length, replaced.length, lost.length], [0, 0, 0])
    harness.deliver(append({ from: 3, term: 3, previous: [2, 2], entries: [put(3, 3)], committed: 3 })).persist()
    assert.deepStrictEqual(kept.map((end) => end._tag), ["Applied"])
    assert.lengthOf(replaced, 0)
    harness.elapse(6000).deliver({ _tag: "SweepDue" })
    // Its entry is not the committed one, so it is certain that nothing was written. No older entry can follow it.
    assert.deepStrictEqual(replaced.map((end) => end._tag === "Failed" && end.error._tag), ["DeadlineExceeded"])
    assert.deepStrictEqual(lost.map((end) => end._tag === "Failed" && end.error._tag), ["DeadlineExceeded"])
    assert.deepStrictEqual([harness.node.writes.count, harness.node.writes.bytes, harness.node.writes.loggedCount], [
      0,
      0,
      0
    ])
  })

  it("does not know the outcome of a write whose entry is replaced by one that is not committed", () => {
    const harness = new NodeHarness().lead([2])
    harness.propose("kept")
    const open = [harness.propose("replaced"), harness.propose("cut off")]
    harness.persist().deliver(accepted({ from: 2, term: 3, index: 0 }))
    harness.deliver(append({ from: 3, term: 3, previous: [2, 2], entries: [put(3, 3)], committed: 2 })).persist()
    harness.elapse(6000).deliver({ _tag: "SweepDue" })
    const errors = open.flat().map((end) => end._tag === "Failed" && end.error._tag)
    assert.deepStrictEqual(errors, ["OutcomeUnknown", "OutcomeUnknown"])
  })

  it("answers no second leader of its own term", () => {
    const harness = new NodeHarness().lead([2]).deliver(
      append({ from: 3, term: 2, previous: [0, 0], entries: [put(2, 1)] })
    )
    assert.deepStrictEqual([harness.node.role, harness.take("AppendReply").length], ["Leader", 0])
  })
})

describe("a linearizable read", () => {
  it("waits until its leader has committed in its own term (RD02)", () => {
    const harness = new NodeHarness({ log: [1], term: 1 }).lead([2])
    const ends = harness.read()
    harness.elapse(100).deliver(beat)
    const { round } = harness.take("AppendRequest").at(-1)!.message
    harness.deliver(accepted({ from: 2, term: 2, index: 1, round }), accepted({ from: 3, term: 2, index: 1, round }))
    assert.lengthOf(ends, 0)
    harness.deliver(accepted({ from: 2, term: 2, index: 2, round }))
    assert.lengthOf(ends, 0, "the round began before the read could be registered")
    harness.deliver(
      accepted({ from: 2, term: 2, index: 2, round: harness.take("AppendRequest").at(-1)!.message.round })
    )
    assert.deepStrictEqual(ends, [null])
  })

  it("counts only answers to a round begun after it, from a majority of voters (RD04, RD12)", () => {
    const harness = new NodeHarness({ membership: cluster(5, 2) }).lead()
    harness.deliver(
      accepted({ from: 2, term: 2, index: 1, round: 1 }),
      accepted({ from: 3, term: 2, index: 1, round: 1 })
    )
    harness.elapse(100).deliver(beat)
    const before = harness.take("AppendRequest").at(-1)!.message.round
    const ends = harness.read()
    const after = harness.take("AppendRequest").at(-1)!.message.round
    assert.isAbove(after, before)
    harness.deliver(
      accepted({ from: 2, term: 2, index: 1, round: before }),
      accepted({ from: 3, term: 2, index: 1, round: before }),
      accepted({ from: 4, term: 2, index: 1, round: before })
    )
    harness.deliver(
      accepted({ from: 2, term: 2, index: 1, round: after }),
      accepted({ from: 6, term: 2, index: 1, round: after }),
      accepted({ from: 7, term: 2, index: 1, round: after })
    )
    assert.lengthOf(ends, 0)
    harness.deliver(accepted({ from: 3, term: 2, index: 1, round: after }))
    assert.deepStrictEqual(ends, [null])
  })

  it("is not answered by a leader without a quorum (RD01), and waits for the next", () => {
    const harness = new NodeHarness().lead([2])
    harness.deliver(accepted({ from: 2, term: 2, index: 1, round: 1 }))
    const ends = harness.read()
    for (let i = 0; i < 12; i++) harness.elapse(100).deliver(beat)
    assert.deepStrictEqual([harness.node.role, ends.length], ["Follower", 0])
    harness.take("ReadIndexRequest")
    harness.deliver(append({ from: 3, term: 3, previous: [2, 1], entries: [put(3, 2)], committed: 2 })).persist()
    const [question] = harness.take("ReadIndexRequest")
    harness.deliver(peer(3, { _tag: "ReadIndexReply", id: question!.message.id, index: index(2) }))
    assert.deepStrictEqual(ends, [null])
  })

  it("asked of one leader is asked again of the next, whose answer alone counts (RD06)", () => {
    const harness = new NodeHarness({ log: [1], term: 1 }).deliver(
      append({ from: 2, term: 1, previous: [1, 1], committed: 1 })
    )
    const ends = harness.read()
    const [first] = harness.take("ReadIndexRequest")
    harness.deliver(append({ from: 3, term: 2, previous: [1, 1] })).persist()
    const [second] = harness.take("ReadIndexRequest")
    harness.deliver(peer(2, { _tag: "ReadIndexReply", id: first!.message.id, index: index(1) }))
    assert.lengthOf(ends, 0)
    harness.deliver(peer(3, { _tag: "ReadIndexReply", id: second!.message.id, index: index(2) }))
    assert.lengthOf(ends, 0, "the state has not reached the index")
    harness.deliver(append({ from: 3, term: 2, previous: [1, 1], entries: [put(2, 2)], committed: 2 }))
    assert.deepStrictEqual(ends, [null])
  })
})

describe("a candidate that wins", () => {
  it("hears nothing of the votes of others than voters", () => {
    const harness = new NodeHarness({ membership: cluster(3, 2) }).elapse(3000).deliver({ _tag: "ElectionDue" })
    harness.deliver(vote({ from: 4, term: 2, preVote: true }), vote({ from: 5, term: 2, preVote: true }))
    assert.strictEqual(harness.node.term, 1)
    harness.deliver(vote({ from: 2, term: 2, preVote: true })).persist().deliver(
      vote({ from: 4, term: 2 }),
      vote({ from: 5, term: 2 })
    )
    assert.strictEqual(harness.node.role, "Candidate")
  })
})
