import { assert, describe, it } from "@effect/vitest"
import type { Limits } from "../../../src/DistKvSettings.ts"
import type { Outcome } from "../../../src/domain/Command.ts"
import type { Key } from "../../../src/domain/Entry.ts"
import { ownFeatures } from "../../../src/domain/Features.ts"
import type { LogEntry } from "../../../src/domain/LogEntry.ts"
import type { Membership } from "../../../src/domain/Membership.ts"
import type { ForwardResult } from "../../../src/domain/PeerMessage.ts"
import type { Revision } from "../../../src/domain/Position.ts"
import { sequenceOf, sessionOf, stamp, unacknowledgedOf } from "../../../src/formats/RecordCodec.ts"
import { forwardedWrite } from "../../../src/raft/writes/Forwarding.ts"
import type { WriteSettlement } from "../../../src/raft/writes/PendingWrite.ts"
import { decodeCommand, encodeCommand } from "../../../src/store/Commands.ts"
import { cluster, incarnationOf } from "../Clusters.ts"
import { configure, put, putRecord } from "../Entries.ts"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"
import { accepted, append, peer } from "../PeerMessages.ts"
import { index, term } from "../rules/Logs.ts"
import { member, node as id } from "../rules/Voters.ts"

const nothing = { _tag: "SweepDue" } as const

const numbers = (record: Uint8Array) => [sessionOf(record), sequenceOf(record), unacknowledgedOf(record)]

const tags = (ends: ReadonlyArray<WriteSettlement>) =>
  ends.map((end) => end._tag === "Failed" ? end.error._tag : end._tag)

const reply = (from: number, request: number, result: ForwardResult) =>
  peer(from, { _tag: "ForwardReply", id: request, result })

const applied = (from: number, request: number, indexOf: number, outcome: Outcome) =>
  reply(from, request, { _tag: "Applied", index: index(indexOf), outcome })

const done: Outcome = { _tag: "Done", revision: 1 as Revision }

/** `from` leads in `termOf`, and its first entry, after `last`, is committed and applied here. */
const succeed = (harness: NodeHarness, from: number, termOf: number, last: readonly [term: number, index: number]) =>
  harness.deliver(
    append({ from, term: termOf, previous: last, entries: [put(termOf, last[1] + 1)], committed: last[1] + 1 })
  ).persist().deliver(nothing)

/** A follower of `n2` whose own session was opened by the second entry. */
const withSession = (limits: Partial<Limits> = {}) => {
  const harness = new NodeHarness({ limits }).deliver(
    append({ from: 2, term: 1, previous: [0, 0], entries: [configure(1, 1, cluster(3))], committed: 1 })
  ).persist()
  harness.propose("first")
  const asked = harness.take("ForwardRequest")
  assert.lengthOf(asked, 1, "the write waits for the session")
  const { id: request, record } = asked[0]!.message
  assert.deepInclude(decodeCommand(record), { owner: { member: id(1), run: harness.node.session.run } })
  const entry: LogEntry = stamp(record.slice(), term(1), index(2))
  harness.deliver(append({ from: 2, term: 1, previous: [1, 1], entries: [entry], committed: 2 })).persist()
  harness.deliver(applied(2, request, 2, { _tag: "SessionOpened", revision: 0 as Revision, session: 5 } as Outcome))
  harness.deliver(nothing)
  const [first] = harness.take("ForwardRequest")
  assert.deepStrictEqual(numbers(first!.message.record), [5, 1, 1])
  harness.deliver(applied(2, first!.message.id, 2, done))
  return harness
}

describe("a forwarded write", () => {
  it("is numbered, and says which numbers have their answer", () => {
    const harness = withSession()
    harness.propose("a")
    harness.propose("b")
    const [a, b] = harness.take("ForwardRequest").map(({ message }) => message)
    assert.deepStrictEqual([a, b].map((one) => numbers(one!.record)), [[5, 2, 2], [5, 3, 2]])
    harness.deliver(applied(2, b!.id, 0, done))
    harness.propose("c")
    const [c] = harness.take("ForwardRequest").map(({ message }) => message)
    assert.deepStrictEqual(numbers(c!.record), [5, 4, 2])
    harness.deliver(applied(2, a!.id, 0, done))
    harness.propose("d")
    assert.deepStrictEqual(numbers(harness.take("ForwardRequest")[0]!.message.record), [5, 5, 4])
  })

  it("whose answer is lost goes to the next leader under its number, and is answered once (CS02)", () => {
    const harness = withSession()
    const ends = harness.propose("a")
    const [lost] = harness.take("ForwardRequest")
    assert.lengthOf(
      harness.deliver(append({ from: 3, term: 2, previous: [1, 2] }), nothing).take("ForwardRequest"),
      0,
      "it may have it already"
    )
    const [again] = succeed(harness, 3, 2, [1, 2]).take("ForwardRequest")
    assert.deepStrictEqual([again!.to, again!.message.leaderTerm as number], [id(3), 2])
    assert.deepStrictEqual(again!.message.record, lost!.message.record)
    harness.deliver(applied(2, lost!.message.id, 0, done))
    assert.lengthOf(ends, 0)
    harness.deliver(applied(3, again!.message.id, 0, done), applied(3, again!.message.id, 0, done))
    assert.deepStrictEqual(tags(ends), ["Applied"])
    assert.strictEqual(harness.node.counters.retried, 1)
  })

  it("is not sent again while its leader leads: it is asked about, less and less often (CS01)", () => {
    const harness = withSession()
    harness.propose("a", 60_000)
    const [sent] = harness.take("ForwardRequest")
    const times: Array<number> = []
    for (let i = 1; i <= 30; i++) {
      harness.elapse(electionTimeout / 2).deliver(
        append({ from: 2, term: 1, previous: [1, 2], committed: 2, round: 1 + i }),
        nothing
      )
      const messages = harness.sent.splice(0)
      assert.isFalse(messages.some(({ message }) => message._tag === "ForwardRequest"))
      for (const { message } of messages) {
        if (message._tag !== "ForwardInquiry") continue
        assert.deepStrictEqual([message.leaderTerm as number, message.ids], [1, [sent!.message.id]])
        times.push(i / 2)
      }
    }
    assert.deepStrictEqual(times, [1, 2, 4, 8])
    harness.deliver(reply(2, sent!.message.id, { _tag: "Absent" }))
    const [again] = harness.take("ForwardRequest")
    assert.deepStrictEqual(again!.message.record, sent!.message.record)
  })

  it("is asked about once when the connection to the leader is replaced, however many there are", () => {
    const harness = withSession()
    for (let i = 0; i < 5000; i++) harness.propose("a")
    const sent = harness.take("ForwardRequest").map(({ message }) => message.id)
    assert.lengthOf(sent, 5000)
    assert.isEmpty(harness.deliver({ _tag: "LinkOpened", peer: id(3) }).take("ForwardInquiry"))
    const inquiries = harness.deliver({ _tag: "LinkOpened", peer: id(2) }).deliver(nothing).take("ForwardInquiry")
    assert.deepStrictEqual(inquiries.flatMap(({ message }) => message.ids), sent)
  })

  it("is answered by its own entry if the leader's answer is lost (CS01)", () => {
    const harness = withSession()
    const ends = harness.propose("a")
    const [sent] = harness.take("ForwardRequest")
    const entry = stamp(sent!.message.record.slice(), term(1), index(3))
    harness.deliver(append({ from: 2, term: 1, previous: [1, 2], entries: [entry], committed: 3 })).persist()
    assert.deepStrictEqual(tags(ends), ["Applied"])
    harness.deliver(applied(2, sent!.message.id, 3, done))
    assert.lengthOf(ends, 1)
    assert.strictEqual(harness.node.writes.places, 0)
  })

  it("waits here once as much is on its way as goes to a follower, and is refused before it would be too late", () => {
    const { length } = putRecord("a")
    const harness = withSession({ inflightBytes: 2 * length })
    const ends = ["a", "b", "c", "d", "e"].map((key) => harness.propose(key, 2200))
    const sent = harness.take("ForwardRequest")
    assert.lengthOf(sent, 2)
    harness.elapse(600).deliver(append({ from: 2, term: 1, previous: [1, 2], committed: 2, round: 2 }), nothing)
    // Each window of two takes 600 ms at least: the fifth would have its answer too late.
    assert.deepStrictEqual(ends.map(tags), [[], [], [], [], ["Overloaded"]])
    harness.deliver(applied(2, sent[0]!.message.id, 0, done))
    assert.lengthOf(harness.take("ForwardRequest"), 1)
    // Another leader may be quicker, and nothing is on its way to it.
    assert.lengthOf(harness.deliver(append({ from: 3, term: 2, previous: [1, 2] }), nothing).take("ForwardRequest"), 1)
  })

  it("that a snapshot may hold can no longer be refused for certain, and names its number at its deadline", () => {
    const harness = withSession()
    const ends = harness.propose("a", 5000)
    harness.take("ForwardRequest")
    harness.node.writes.passed({ term: term(1), index: index(9) }, () => true)
    const [again] = harness.deliver(nothing).take("ForwardRequest")
    const overloaded = { _tag: "Refused", error: { _tag: "Overloaded", message: "", retryAfterMs: 1 } } as ForwardResult
    harness.deliver(reply(2, again!.message.id, overloaded))
    assert.lengthOf(ends, 0)
    harness.deliver(append({ from: 2, term: 3, previous: [1, 2] }))
    harness.unreachable.add(id(2))
    harness.elapse(6000).deliver(nothing)
    assert.deepInclude(ends.map((end) => end._tag === "Failed" ? end.error : end)[0], {
      _tag: "OutcomeUnknown",
      session: "5",
      sequence: "2"
    })
    harness.unreachable.clear()
    harness.propose("b")
    const [b] = harness.take("ForwardRequest").concat(
      harness.deliver(append({ from: 2, term: 3, previous: [1, 2] })).take("ForwardRequest")
    )
    assert.deepStrictEqual(numbers((b ?? assert.fail("not sent")).message.record), [5, 3, 2], "the unknown one is kept")
  })

  it("begins anew when its session has ended and no other copy of it is about", () => {
    const harness = withSession()
    const ends = harness.propose("a")
    const doubted = harness.propose("b")
    const [a, b] = harness.take("ForwardRequest").map(({ message }) => message)
    harness.deliver(applied(2, a!.id, 0, { _tag: "SessionExpired", revision: 1 as Revision }))
    assert.lengthOf(ends, 0)
    harness.deliver(append({ from: 2, term: 1, previous: [1, 2], committed: 2, round: 9 }))
    const again = harness.take("ForwardRequest").map(({ message }) => message)
    assert.deepStrictEqual(again.map(({ record }) => sequenceOf(record)), [4])
    harness.node.writes.passed({ term: term(1), index: index(2) }, () => true)
    const last = harness.deliver(append({ from: 3, term: 2, previous: [1, 2] })).take("ForwardRequest").map((
      { message }
    ) => message)
    const copy = last.find(({ record }) => sequenceOf(record) === sequenceOf(b!.record))!
    harness.deliver(applied(3, copy.id, 0, { _tag: "SessionExpired", revision: 1 as Revision }))
    assert.deepStrictEqual(tags(doubted), ["OutcomeUnknown"])
  })

  it("waits for its session no longer than an election timeout", () => {
    const harness = new NodeHarness().deliver(append({ from: 2, term: 1, previous: [0, 0] }))
    harness.propose("a")
    assert.lengthOf(harness.take("ForwardRequest"), 1)
    harness.elapse(electionTimeout).deliver(append({ from: 2, term: 1, previous: [0, 0] }), nothing)
    const records = harness.take("ForwardRequest").map(({ message }) => decodeCommand(message.record)._tag)
    assert.deepStrictEqual(records, ["Put"])
  })
})

describe("an answer of the leader", () => {
  const follow = (membership: Membership) =>
    new NodeHarness({ membership, sessionless: true }).deliver(
      append({ from: 2, term: 1, previous: [0, 0], entries: [put(1, 1)], committed: 1 })
    ).persist()

  it("is taken by a node that does not know yet who the members are", () => {
    const harness = follow({ members: [], tombstones: [], outgoing: null })
    const [write, read] = [harness.propose("a"), harness.read()]
    const sent = harness.sent.splice(0).map(({ message }) => message)
    for (const message of sent) {
      if (message._tag === "ForwardRequest") harness.deliver(applied(2, message.id, 1, done))
      if (message._tag === "ReadIndexRequest") {
        harness.deliver(peer(2, { _tag: "ReadIndexReply", id: message.id, index: index(1) }))
      }
    }
    assert.deepStrictEqual([tags(write), read], [["Applied"], [null]])
  })

  it("is taken after the leader was removed, but only from the member that was asked", () => {
    const harness = follow(cluster(3))
    const ends = harness.propose("a")
    const [sent] = harness.take("ForwardRequest")
    const { id: gone, publicKey } = member(id(2))
    const left = { ...cluster(3), tombstones: [{ id: gone, publicKey }] }
    const removed = { ...left, members: left.members.filter((one) => one.id !== gone) }
    harness.deliver(append({ from: 3, term: 2, previous: [1, 1], entries: [configure(2, 2, removed)], committed: 2 }))
      .persist()
    harness.deliver(applied(2, sent!.message.id + 1, 1, done))
    assert.lengthOf(ends, 0)
    harness.deliver(applied(2, sent!.message.id, 1, done))
    assert.deepStrictEqual(tags(ends), ["Applied"])
  })
})

describe("a write that its leader has logged", () => {
  it("is logged again if another term took its place, by this node or by the one that forwarded it", () => {
    const harness = new NodeHarness().lead([2])
    const own = harness.propose("own")
    harness.deliver(peer(2, {
      _tag: "ForwardRequest",
      run: 1,
      id: 1,
      leaderTerm: harness.node.term,
      hops: 1,
      remainingMs: 5000,
      record: putRecord("forwarded")
    }))
    harness.persist().deliver(
      append({ from: 3, term: 3, previous: [2, 1], entries: [put(3, 2), put(3, 3)], committed: 3 })
    ).persist()
    assert.deepStrictEqual(harness.take("ForwardReply").map(({ message }) => message.result._tag), ["NotLeader"])
    assert.lengthOf(own, 0)
    harness.lead([2, 3])
    const { log } = harness.node
    const again = decodeCommand(log.entryAt(log.last)!.record)
    assert.strictEqual(again._tag === "Put" ? again.key : again._tag, "own")
    harness.deliver(accepted({ from: 2, term: harness.node.term, index: log.last }))
    assert.deepStrictEqual(tags(own), ["Applied"])
  })

  it("is answered though this node has led again and logged another one at its index", () => {
    const harness = new NodeHarness().lead([2])
    const ends = ["a", "b", "c"].map((key) => harness.propose(key))
    const kept = [2, 3, 4].map((at) => harness.node.log.entryAt(index(at))!)
    // Deposed and cut back, it leads once more and logs another write where the third one was, which others still have.
    harness.persist().deliver(append({ from: 3, term: 3, previous: [2, 1], entries: [put(3, 2)] })).persist()
    harness.lead([2, 3])
    const other = harness.propose("d")
    assert.strictEqual(harness.node.log.last, index(4))
    harness.persist().deliver(append({ from: 2, term: 9, previous: [2, 1], entries: kept, committed: 4 })).persist()
    assert.deepStrictEqual(ends.map(tags), [["Applied"], ["Applied"], ["Applied"]])
    assert.lengthOf(other, 0)
    harness.elapse(6000).deliver(nothing)
    assert.deepStrictEqual(tags(other), ["DeadlineExceeded"])
    assert.deepStrictEqual([harness.node.writes.count, harness.node.writes.loggedCount], [0, 0])
  })

  it("is not refused for certain by a node that may have logged it before its own start", () => {
    const harness = new NodeHarness({ log: [1, 2], term: 2 })
    const asked = (number: number, leaderTerm: number) =>
      peer(2, {
        _tag: "ForwardRequest",
        run: 1,
        id: number,
        leaderTerm: term(leaderTerm),
        hops: 1,
        remainingMs: 5000,
        record: putRecord("k")
      })
    harness.deliver(append({ from: 3, term: 3, previous: [2, 2] })).persist()
    harness.deliver(asked(1, 1), asked(2, 2), asked(3, 3), asked(2, 2))
    assert.deepStrictEqual(harness.take("ForwardReply").map(({ message: { id: of, result } }) => [of, result._tag]), [
      [1, "Unknown"],
      [2, "Unknown"],
      [3, "NotLeader"]
    ])
  })

  it("has no more time than a call may have, whatever a peer claims", () => {
    const harness = new NodeHarness({ log: [1], term: 1 })
    // Added to this, the largest number is rounded up, and what is left of it then is one too large to be sent.
    harness.elapse(1000.25).deliver(append({ from: 2, term: 1, previous: [1, 1] }))
    const { address, id: name, publicKey } = member(id(4))
    const incarnation = incarnationOf(name)
    const request = peer(4, {
      _tag: "AdminRequest",
      id: 1,
      hops: 0,
      remainingMs: Number.MAX_SAFE_INTEGER,
      command: { _tag: "Join", id: name, incarnation, publicKey, address, http: null, learner: false }
    }, { clusterId: null, features: ownFeatures })
    const [passedOn] = harness.deliver(request).take("AdminRequest")
    assert.strictEqual(passedOn?.message.remainingMs, 60_000)
    const leader = new NodeHarness({ log: [1], term: 1 }).lead()
    const write = forwardedWrite(leader.node, id(2), {
      _tag: "ForwardRequest",
      run: 1,
      id: 1,
      leaderTerm: leader.node.term,
      hops: 1,
      remainingMs: Number.MAX_SAFE_INTEGER,
      record: putRecord("k")
    })
    assert.strictEqual(write.deadline, leader.now + 60_000)
  })

  it("is refused if it uses another member's session", () => {
    const harness = new NodeHarness({ membership: cluster(3) }).lead([2])
    const session = harness.node.machine.sessions.openMember(index(1), { member: id(3), run: 7 })
    const request = (from: number, number: number, record: Uint8Array, hops = 1) =>
      peer(from, {
        _tag: "ForwardRequest",
        run: 1,
        id: number,
        leaderTerm: harness.node.term,
        hops,
        remainingMs: 5000,
        record
      })
    const foreign = encodeCommand(
      { _tag: "Put", key: "k" as Key, value: new Uint8Array(1), ifRevision: null, previous: false, leaseId: null },
      session,
      1,
      1
    )
    const opening = encodeCommand({ _tag: "OpenSession", owner: { member: id(3), run: 8 } })
    harness.deliver(request(2, 1, foreign.slice()), request(2, 2, opening.slice()))
    assert.deepStrictEqual(
      harness.take("ForwardReply").map(({ message: { result } }) => result._tag === "Refused" && result.error._tag),
      ["InvalidRequest", "InvalidRequest"]
    )
    const { last } = harness.node.log
    harness.deliver(request(3, 1, foreign.slice()), request(3, 2, opening.slice()), request(2, 3, foreign.slice(), 2))
    assert.strictEqual(harness.node.log.last, last + 3)
  })
})
