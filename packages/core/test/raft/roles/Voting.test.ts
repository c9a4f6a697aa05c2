import { assert, describe, it } from "@effect/vitest"
import { cluster } from "../Clusters.ts"
import { put } from "../Entries.ts"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"
import { accepted, addLearner, append, peer, vote, voteRequest } from "../PeerMessages.ts"
import { index, term } from "../rules/Logs.ts"
import { node as id } from "../rules/Voters.ts"

const due = { _tag: "ElectionDue" } as const

describe("voting", () => {
  it("ignores a request of a higher term while a leader is fresh, but not a transfer", () => {
    const harness = new NodeHarness({ log: [1], term: 1 }).deliver(append({ from: 2, term: 1, previous: [1, 1] }))
    harness.take("AppendReply")
    harness.deliver(voteRequest({ from: 3, term: 6, lastLog: [1, 1] }))
    assert.deepStrictEqual([harness.node.term, harness.take("VoteReply").length], [1, 0])
    harness.deliver(voteRequest({ from: 3, term: 6, lastLog: [1, 1], transfer: true })).persist()
    assert.deepStrictEqual(harness.take("VoteReply").map(({ message }) => [message.term, message.granted]), [[6, true]])
  })

  it("refuses pre-votes while a leader is fresh, and grants them without a trace after", () => {
    const harness = new NodeHarness({ log: [1], term: 1 }).deliver(append({ from: 2, term: 1, previous: [1, 1] }))
    harness.deliver(voteRequest({ from: 3, term: 2, lastLog: [1, 1], preVote: true }))
    assert.deepStrictEqual(harness.take("VoteReply").map(({ message }) => message.granted), [false])
    harness.elapse(1000).deliver(voteRequest({ from: 3, term: 2, lastLog: [1, 1], preVote: true }))
    assert.deepStrictEqual(harness.take("VoteReply").map(({ message }) => [message.term, message.granted]), [[2, true]])
    assert.deepStrictEqual([harness.node.term, harness.node.votedFor], [1, null])
  })

  it("hears what its leader said while it was stopped before it grants a pre-vote", () => {
    const harness = new NodeHarness({ log: [1], term: 1 }).deliver(append({ from: 2, term: 1, previous: [1, 1] }))
    const waiting = [
      voteRequest({ from: 3, term: 2, lastLog: [1, 1], preVote: true }),
      append({ from: 2, term: 1, previous: [1, 1], round: 2 })
    ]
    harness.elapse(5 * electionTimeout).deliver(...waiting)
    assert.deepStrictEqual(harness.take("VoteReply").map(({ message }) => message.granted), [false])
  })

  it("says a vote only once it is durable, and gives one in a term", () => {
    const harness = new NodeHarness().deliver(voteRequest({ from: 2, term: 2, lastLog: [0, 0] }))
    assert.lengthOf(harness.take("VoteReply"), 0)
    harness.persist().deliver(voteRequest({ from: 3, term: 2, lastLog: [0, 0] }))
    assert.deepStrictEqual(harness.take("VoteReply").map(({ to, message }) => [to, message.granted]), [
      [id(2), true],
      [id(3), false]
    ])
  })

  it("keeps its vote through a lost pre-vote", () => {
    const harness = new NodeHarness().deliver(voteRequest({ from: 2, term: 2, lastLog: [0, 0] })).persist().elapse(3000)
      .deliver(due)
    assert.strictEqual(harness.node.role, "Candidate")
    harness.deliver(
      vote({ from: 2, term: 2, granted: false, preVote: true }),
      vote({ from: 3, term: 2, granted: false, preVote: true })
    )
    assert.strictEqual(harness.node.role, "Follower")
    harness.take("VoteReply")
    harness.deliver(voteRequest({ from: 3, term: 2, lastLog: [0, 0] }))
    assert.deepStrictEqual(harness.take("VoteReply").map(({ message }) => message.granted), [false])
  })

  it("counts no pre-vote as a vote", () => {
    const harness = new NodeHarness().elapse(3000).deliver(due).deliver(vote({ from: 2, term: 2, preVote: true }))
    assert.strictEqual(harness.node.term, 2)
    harness.persist().deliver(vote({ from: 2, term: 2, preVote: true }), vote({ from: 3, term: 3, preVote: true }))
    assert.strictEqual(harness.node.role, "Candidate")
    harness.deliver(vote({ from: 3, term: 2 }))
    assert.strictEqual(harness.node.role, "Leader")
  })

  it("follows a leader of its own term and keeps its vote", () => {
    const harness = new NodeHarness().elapse(3000).deliver(due).deliver(vote({ from: 2, term: 2, preVote: true }))
      .persist()
    harness.deliver(append({ from: 3, term: 2, previous: [0, 0] }))
    assert.deepStrictEqual([harness.node.role, harness.node.leader, harness.node.votedFor], ["Follower", id(3), id(1)])
  })

  // fails-with: asks-with-a-replaced-log
  it("does not ask for votes with a log that the winner has replaced, even as a candidate again", () => {
    const harness = new NodeHarness({ log: [1, 2, 2, 2], term: 2 })
    harness.elapse(2 * electionTimeout).deliver(due).deliver(vote({ from: 2, term: 3, preVote: true }))
    harness.deliver(append({ from: 2, term: 3, previous: [1, 1], entries: [put(3, 2)] }))
    harness.elapse(2 * electionTimeout).deliver(due)
    assert.deepStrictEqual([harness.node.role, harness.node.term], ["Candidate", term(3)])
    assert.deepStrictEqual(harness.persist(true).take("VoteRequest").filter(({ message }) => !message.preVote), [])
  })

  it("no longer asks for votes once it follows the winner of its term, though only then its vote is durable", () => {
    const harness = new NodeHarness({ log: [1, 2, 2, 2], term: 2 })
    harness.elapse(2 * electionTimeout).deliver(due).deliver(vote({ from: 2, term: 3, preVote: true }))
    assert.strictEqual(harness.node.term, term(3))
    harness.deliver(append({ from: 2, term: 3, previous: [1, 1], entries: [put(3, 2)] })).persist(true)
    assert.deepStrictEqual([harness.node.role, harness.node.log.last], ["Follower", index(2)])
    assert.deepStrictEqual(harness.take("VoteRequest").filter(({ message }) => !message.preVote), [])
  })

  it("never campaigns as a learner, nor on an order", () => {
    const membership = { ...cluster(3) }
    const learner = {
      ...membership,
      members: membership.members.map((one) => one.id === id(1) ? { ...one, standing: "learner" as const } : one)
    }
    const harness = new NodeHarness({ membership: learner }).deliver(append({ from: 2, term: 1, previous: [0, 0] }))
    harness.deliver(peer(2, { _tag: "TimeoutNow", term: term(1) })).elapse(5000).deliver(due)
    assert.deepStrictEqual([harness.node.role, harness.node.term, harness.take("VoteRequest").length], [
      "Follower",
      1,
      0
    ])
    // But it votes: its own log may not tell yet that it has been promoted.
    harness.deliver(voteRequest({ from: 3, term: 2, lastLog: [0, 0] })).persist()
    assert.deepStrictEqual(harness.take("VoteReply").map(({ message }) => message.granted), [true])
  })

  it("lets no term rise while its disk is stuck", () => {
    const harness = new NodeHarness().elapse(3000).deliver(due).deliver(vote({ from: 2, term: 2, preVote: true }))
    harness.busySince = harness.now
    for (let i = 0; i < 5; i++) {
      harness.elapse(3000).deliver(due, vote({ from: 2, term: harness.node.term + 1, preVote: true }))
    }
    assert.deepStrictEqual([harness.node.term, harness.node.role], [2, "Follower"])
  })
})

describe("a higher term", () => {
  const tidings = {
    append: append({ from: 2, term: 9, previous: [0, 0] }),
    reply: accepted({ from: 2, term: 9, index: 0 }),
    vote: vote({ from: 2, term: 9, granted: false }),
    preVote: vote({ from: 2, term: 9, granted: false, preVote: true }),
    transfer: voteRequest({ from: 2, term: 9, lastLog: [9, 9], transfer: true }),
    order: peer(2, { _tag: "TimeoutNow", term: term(9) }),
    report: peer(2, { _tag: "LinkReport", term: term(9), links: [], version: "", full: false })
  }
  for (const [name, message] of Object.entries(tidings)) {
    it(`ends a leadership at once, told by ${name}; nothing is said or added in it`, () => {
      const harness = new NodeHarness().lead()
      const led = harness.node.term
      harness.deliver(accepted({ from: 2, term: led, index: 1 }), accepted({ from: 3, term: led, index: 1 }))
      harness.take("AppendRequest")
      const [write] = harness.write("a")
      const [change, ends] = harness.order(addLearner(4))
      // In one turn: something to replicate, a change of the membership, and the news.
      harness.deliver(write, change, message)
      assert.deepStrictEqual([harness.node.role, harness.node.term], ["Follower", 9])
      for (const { message: said } of harness.take("AppendRequest")) assert.isAtMost(said.term, led)
      assert.deepStrictEqual(harness.node.log.lastId, { term: term(led), index: index(2) })
      assert.lengthOf(ends, 0)
    })
  }
})
