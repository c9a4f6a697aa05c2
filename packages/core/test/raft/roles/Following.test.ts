import { assert, describe, it } from "@effect/vitest"
import { StorageFailed } from "../../../src/DistKvError.ts"
import { cluster } from "../Clusters.ts"
import { configure, put, putRecord } from "../Entries.ts"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"
import { append, peer } from "../PeerMessages.ts"
import { index, term } from "../rules/Logs.ts"
import { node as id } from "../rules/Voters.ts"

const acks = (harness: NodeHarness) =>
  harness.take("AppendReply").map(({ message }) => [message.matched, message.index as number] as const)

describe("a follower", () => {
  it("removes nothing for old, repeated or empty appends (R04)", () => {
    const harness = new NodeHarness({ log: [1], term: 1 })
    harness.deliver(
      append({ from: 2, term: 1, previous: [1, 1], entries: [put(1, 2), put(1, 3), put(1, 4), put(1, 5)] })
    ).persist()
    const old = [
      append({ from: 2, term: 1, previous: [1, 1], entries: [put(1, 2), put(1, 3)] }),
      append({ from: 2, term: 1, previous: [1, 3] }),
      append({ from: 2, term: 1, previous: [1, 1], entries: [put(1, 2)] })
    ]
    for (const message of [...old, ...old.toReversed()]) harness.deliver(message)
    assert.strictEqual(harness.node.log.last, index(5))
    assert.strictEqual(harness.node.durable.index, index(5))
  })

  it("stops with the cause and the remedy if a leader would replace a committed entry", () => {
    const harness = new NodeHarness({ log: [1, 1], term: 1 })
    harness.deliver(append({ from: 2, term: 1, previous: [1, 2], committed: 2 }))
    assert.throws(
      () => harness.deliver(append({ from: 3, term: 2, previous: [1, 1], entries: [put(2, 2)] })),
      StorageFailed,
      /lacks the committed entry 2.*This node alone may have the newer writes.*recover --force-new-cluster/
    )
    assert.strictEqual(harness.node.log.termAt(index(2)), term(1))
  })

  it("acknowledges only what the leader has sent or is known to hold (R05)", () => {
    const harness = new NodeHarness({ log: [1, 1, 1, 2, 2, 2], term: 2 })
    harness.deliver(append({ from: 2, term: 3, previous: [1, 2], entries: [put(1, 3)], committed: 6 })).persist()
    assert.deepStrictEqual(acks(harness), [[true, 3]])
    assert.strictEqual(harness.node.commit, index(3), "what lies beyond was not compared")
  })

  it("acknowledges no more for an empty append than what is durable (R06)", () => {
    const harness = new NodeHarness({ log: [1], term: 1 }).deliver(
      append({ from: 2, term: 1, previous: [1, 1], entries: [put(1, 2)] })
    )
    harness.deliver(append({ from: 2, term: 1, previous: [1, 2] }))
    assert.deepStrictEqual(acks(harness), [[true, 1], [true, 1]])
    harness.persist()
    assert.deepStrictEqual(acks(harness), [[true, 2]])
  })

  it("answers new entries once, when they are durable, but a new round of contact at once", () => {
    const harness = new NodeHarness({ log: [1], term: 1 }).deliver(append({ from: 2, term: 1, previous: [1, 1] }))
    assert.deepStrictEqual(acks(harness), [[true, 1]])
    harness.deliver(append({ from: 2, term: 1, previous: [1, 1], entries: [put(1, 2)] })).deliver(
      append({ from: 2, term: 1, previous: [1, 2], entries: [put(1, 3)] })
    )
    assert.deepStrictEqual(acks(harness), [])
    harness.persist(true)
    assert.deepStrictEqual(acks(harness), [[true, 3]])
    harness.deliver(append({ from: 2, term: 1, previous: [1, 3], entries: [put(1, 4)], round: 2 }))
    assert.deepStrictEqual(acks(harness), [[true, 3]])
    harness.persist()
    assert.deepStrictEqual(acks(harness), [[true, 4]])
    // Its answer may be lost, so whatever comes again is answered again.
    harness.deliver(append({ from: 2, term: 1, previous: [1, 3], entries: [put(1, 4)], round: 2 }))
    assert.deepStrictEqual(acks(harness), [[true, 4]])
  })

  it("takes no late completion for what has replaced its entries", () => {
    for (const together of [false, true]) {
      const harness = new NodeHarness({ log: [1], term: 1 })
      harness.deliver(append({ from: 2, term: 2, previous: [1, 1], entries: [put(2, 2), put(2, 3), put(2, 4)] }))
      harness.deliver(append({ from: 3, term: 3, previous: [1, 1], entries: [put(3, 2)] }))
      assert.strictEqual(harness.node.durable.index, index(1))
      harness.persist(together)
      assert.deepStrictEqual(acks(harness).at(-1), [true, 2])
      assert.strictEqual(harness.node.durable.index, index(2))
    }
  })

  // fails-with: durable-in-any-order
  it("takes no completion for an entry that comes, goes and comes again (R13)", () => {
    const harness = new NodeHarness({ log: [1], term: 1 })
    harness.deliver(append({ from: 2, term: 2, previous: [1, 1], entries: [put(2, 2)] }))
    harness.deliver(append({ from: 3, term: 3, previous: [1, 1], entries: [put(3, 2)] }))
    harness.deliver(append({ from: 2, term: 4, previous: [1, 1], entries: [put(2, 2)] }))
    // The disk is about to put the entry of term 3 over it.
    harness.persist(false, 1)
    assert.strictEqual(harness.node.durable.index, index(1))
    harness.persist(false, 1)
    assert.strictEqual(harness.node.durable.index, index(1))
    harness.persist()
    assert.strictEqual(harness.node.durable.index, index(2))
  })

  it("does not take the log of one leader for that of the next", () => {
    const harness = new NodeHarness({ log: [1], term: 1 }).deliver(
      append({ from: 2, term: 2, previous: [1, 1], entries: [put(2, 2), put(2, 3)] })
    ).persist()
    acks(harness)
    harness.deliver(append({ from: 3, term: 3, previous: [1, 1] })).persist()
    assert.deepStrictEqual(acks(harness), [[true, 1]])
  })

  it("keeps its commit index when older ones come late (C10), and bounds them by what was compared (R11)", () => {
    const harness = new NodeHarness({ log: [1, 1, 1], term: 1 }).deliver(
      append({ from: 2, term: 1, previous: [1, 3], committed: 3 })
    ).deliver(
      append({ from: 2, term: 1, previous: [1, 3], committed: 2 })
    )
    assert.strictEqual(harness.node.commit, index(3))
    harness.deliver(append({ from: 2, term: 1, previous: [1, 3], entries: [put(1, 4)], committed: 9 }))
    assert.strictEqual(harness.node.commit, index(4))
  })

  // fails-with: keeps-silent-to-the-deposed
  it("tells a leader of an older term that it is deposed (E10)", () => {
    const harness = new NodeHarness({ log: [1], term: 5 }).deliver(
      append({ from: 2, term: 3, previous: [1, 1], entries: [put(3, 2)] })
    )
    const [reply] = harness.take("AppendReply")
    assert.deepStrictEqual([reply?.to, reply?.message.term, reply?.message.matched], [id(2), term(5), false])
    assert.strictEqual(harness.node.log.last, index(1))
  })

  it("takes a membership back with the entry that brought it (M02)", () => {
    const harness = new NodeHarness({ log: [1], term: 1 })
    harness.deliver(append({ from: 2, term: 2, previous: [1, 1], entries: [configure(2, 2, cluster(4))] }))
    assert.lengthOf(harness.node.membership.members, 4)
    harness.deliver(append({ from: 3, term: 3, previous: [1, 1], entries: [put(3, 2)] }))
    assert.lengthOf(harness.node.membership.members, 3)
    assert.isFalse(harness.node.memberships.isChanging)
  })

  it("sends no requests to a leader that it has not heard of for an election timeout", () => {
    const membership = cluster(3)
    const members = membership.members.map((one) => one.id === id(1) ? { ...one, standing: "learner" as const } : one)
    const harness = new NodeHarness({ membership: { ...membership, members } }).deliver(
      append({ from: 2, term: 1, previous: [0, 0] })
    )
    harness.elapse(2 * electionTimeout).deliver({ _tag: "ElectionDue" })
    const ends = harness.propose("a", 1000)
    assert.lengthOf(harness.take("ForwardRequest"), 0)
    harness.elapse(1100).deliver({ _tag: "SweepDue" })
    assert.deepStrictEqual(ends.map((end) => end._tag === "Failed" ? end.error._tag : end._tag), ["NoLeader"])
  })
})

/** Without sessions a write is forwarded again only where it is certain that it was not taken. */
const sessionless = { sessionless: true }

describe("requests passed on", () => {
  const applied = (requestId: number, indexOf: number) =>
    peer(
      2,
      {
        _tag: "ForwardReply",
        id: requestId,
        result: {
          _tag: "Applied",
          index: index(indexOf),
          outcome: { _tag: "Done", revision: 7 }
        }
      } as Parameters<typeof peer>[1]
    )

  it("are not answered by what an earlier start of the process asked for", () => {
    const before = new NodeHarness({ ...sessionless, random: [0.1, 0.2, 0.5] }).deliver(
      append({ from: 2, term: 1, previous: [0, 0] })
    )
    before.propose("a")
    const [lost] = before.take("ForwardRequest")
    const harness = new NodeHarness({ ...sessionless, random: [0.3, 0.4, 0.5] }).deliver(
      append({ from: 2, term: 1, previous: [0, 0], entries: [put(1, 1)], committed: 1 })
    )
    const write = harness.propose("b")
    const [asked] = harness.take("ForwardRequest")
    const read = harness.read()
    const [question] = harness.take("ReadIndexRequest")
    harness.deliver(applied(lost!.message.id, 0))
    harness.deliver(peer(2, { _tag: "ReadIndexReply", id: lost!.message.id + 1, index: index(1) }))
    assert.deepStrictEqual([write.length, read.length], [0, 0])
    harness.deliver(applied(asked!.message.id, 0))
    harness.deliver(peer(2, { _tag: "ReadIndexReply", id: question!.message.id, index: index(1) }))
    assert.deepStrictEqual([write.length, read.length], [1, 1])
  })

  it("wait for another turn when the link takes nothing, with one try for all", () => {
    const harness = new NodeHarness(sessionless).deliver(append({ from: 2, term: 1, previous: [0, 0] }))
    harness.unreachable.add(id(2))
    for (const key of ["a", "b", "c", "d"]) harness.propose(key)
    harness.refused = 0
    harness.deliver({ _tag: "SweepDue" })
    assert.strictEqual(harness.refused, 1)
    harness.unreachable.clear()
    harness.take("ForwardRequest")
    harness.deliver({ _tag: "SweepDue" })
    assert.deepStrictEqual(
      harness.take("ForwardRequest").map(({ message }) => message.record),
      ["a", "b", "c", "d"].map((key) => putRecord(key))
    )
  })

  it("are answered only when this node has applied them too", () => {
    const harness = new NodeHarness(sessionless).deliver(append({ from: 2, term: 1, previous: [0, 0] }))
    const ends = harness.propose("a")
    const [asked] = harness.take("ForwardRequest")
    harness.deliver(applied(asked!.message.id, 1))
    assert.lengthOf(ends, 0)
    harness.deliver(append({ from: 2, term: 1, previous: [0, 0], entries: [put(1, 1, "a")], committed: 1 }))
    assert.deepStrictEqual(ends.map((end) => end._tag), ["Applied"])
  })

  it("are unknown when the leader is gone, and tried again only when it says that it did nothing", () => {
    const harness = new NodeHarness(sessionless).deliver(append({ from: 2, term: 1, previous: [0, 0] }))
    const ends = harness.propose("a", 1000)
    const [asked] = harness.take("ForwardRequest")
    harness.deliver(peer(2, { _tag: "ForwardReply", id: asked!.message.id, result: { _tag: "NotLeader" } }))
    harness.deliver(append({ from: 2, term: 1, previous: [0, 0] }))
    const [again] = harness.take("ForwardRequest")
    assert.notStrictEqual(again!.message.id, asked!.message.id)
    // A repeated answer to the first try says nothing of the second.
    harness.deliver(peer(2, { _tag: "ForwardReply", id: asked!.message.id, result: { _tag: "NotLeader" } }))
    assert.lengthOf(harness.deliver(append({ from: 2, term: 1, previous: [0, 0] })).take("ForwardRequest"), 0)
    harness.elapse(1100).deliver({ _tag: "SweepDue" })
    assert.deepStrictEqual(ends.map((end) => end._tag === "Failed" ? end.error._tag : end._tag), ["OutcomeUnknown"])
  })

  it("of a newcomer under a taken name are refused with a reason, not dropped", () => {
    const harness = new NodeHarness().lead([2])
    const join = (over: { readonly from?: ReturnType<typeof id> } & Record<string, unknown>, request: number) => {
      const { envelope } = peer(
        3,
        {
          _tag: "AdminRequest",
          id: request,
          hops: 0,
          remainingMs: 1000,
          command: {
            _tag: "Join",
            id: over.from ?? id(3),
            incarnation: "f".repeat(32),
            publicKey: over["publicKey"] ?? "ssh-ed25519 n3",
            address: "x:1",
            http: null,
            learner: false
          }
        } as Parameters<typeof peer>[1],
        { incarnation: "f".repeat(32), clusterId: null, ...over } as never
      ) as never
      return { _tag: "Peer", envelope } as const
    }
    harness.deliver(
      peer(2, {
        _tag: "AppendReply",
        term: harness.node.term,
        matched: true,
        index: index(1),
        hint: { term: term(0), index: index(0) },
        round: 1
      })
    )
    harness.deliver(
      join({}, 1),
      join({ publicKey: "ssh-ed25519 other" }, 2),
      join({ from: id(1), publicKey: "ssh-ed25519 z" }, 3)
    )
    const answers = harness.take("AdminReply").map(({ message }) => message.result)
    assert.deepStrictEqual(
      answers.map((one) => one._tag === "Failed" && one.error._tag === "MembershipRejected" && one.error.final),
      [true, true, true]
    )
  })
})
