import { assert, describe, it } from "@effect/vitest"
import type { Outcome } from "../../../src/domain/Command.ts"
import type { Key } from "../../../src/domain/Entry.ts"
import type { Revision } from "../../../src/domain/Position.ts"
import { sequenceOf, sessionOf } from "../../../src/formats/RecordCodec.ts"
import type { StateMeta } from "../../../src/ports/StateStore.ts"
import { pendingWrite, type WriteSettlement } from "../../../src/raft/writes/PendingWrite.ts"
import { encodeCommand } from "../../../src/store/Commands.ts"
import { RowTables } from "../../../src/store/tables/RowTables.ts"
import { cluster } from "../Clusters.ts"
import { put } from "../Entries.ts"
import { NodeHarness } from "../NodeHarness.ts"
import { accepted, append, peer, rejected } from "../PeerMessages.ts"
import { index, term } from "../rules/Logs.ts"
import { node as id } from "../rules/Voters.ts"

/** Completes a checkpoint of all applied entries. */
const checkpoint = ({ node: { machine } }: NodeHarness): void => {
  machine.freeze()
  machine.thaw()
}

const tags = (ends: ReadonlyArray<WriteSettlement>) =>
  ends.map((end) => end._tag === "Failed" ? end.error._tag : end._tag)

/** Replaces the state by a snapshot that ends at an entry. */
const install = (harness: NodeHarness, last: readonly [term: number, index: number]) => {
  harness.node.machine.replace()
  const meta: StateMeta = {
    applied: { term: term(last[0]), index: index(last[1]) },
    revision: 0 as Revision,
    compactRevision: 0 as Revision,
    historyBytes: 0,
    historyCutBytes: 0,
    keys: 0,
    membership: cluster(3)
  }
  return harness.deliver({ _tag: "SnapshotInstalled", meta, tables: new RowTables() })
}

describe("compaction", () => {
  it("outruns what is being read back for a follower, which then needs a snapshot", () => {
    const harness = new NodeHarness({
      log: [1, 1, 1, 1, 1, 1, 1, 1],
      term: 1,
      limits: { logEntries: 2, logWindowBytes: 0 }
    })
    harness.lead().deliver(accepted({ from: 2, term: 2, index: 9 }))
    assert.strictEqual(harness.node.machine.applied, index(9))
    harness.persist()
    // The entries that n3 lacks have left the memory window.
    harness.deliver(rejected({ from: 3, term: 2, index: 8, hint: [1, 3] }))
    checkpoint(harness)
    harness.elapse(3000).deliver(accepted({ from: 2, term: 2, index: 9, round: 1 }))
    const read = [4, 5, 6, 7, 8].map((at) => put(1, at))
    harness.deliver({ _tag: "Checkpointed" }, { _tag: "EntriesRead", to: id(3), entries: read })
    assert.deepStrictEqual(harness.compacted, [index(7)])
    harness.deliver(rejected({ from: 3, term: 2, index: 7, hint: [1, 3], round: 1 }))
    assert.deepStrictEqual(harness.asked, ["build"])
  })

  it("sends no entries that a disk had in the place of the log's", () => {
    const harness = new NodeHarness({ log: [1, 1, 2, 2], term: 2, limits: { logWindowBytes: 0 } })
    harness.lead().deliver(accepted({ from: 2, term: 3, index: 5 })).persist()
    harness.deliver(rejected({ from: 3, term: 3, index: 4, hint: [1, 2] }))
    harness.take("AppendRequest")
    harness.deliver({ _tag: "EntriesRead", to: id(3), entries: [put(1, 3), put(1, 4)] })
    assert.deepStrictEqual(harness.take("AppendRequest").filter(({ message }) => message.entries.length > 0), [])
    harness.deliver({ _tag: "EntriesRead", to: id(3), entries: [put(2, 3), put(2, 4)] })
    assert.deepStrictEqual(harness.take("AppendRequest").map(({ message }) => message.entries.length), [2])
  })

  it("asks no disk to drop what it does not hold yet", () => {
    const harness = new NodeHarness({ log: [1], term: 1, limits: { logEntries: 1 } })
    harness.deliver(append({ from: 2, term: 1, previous: [1, 1], entries: [put(1, 2), put(1, 3), put(1, 4)] }))
    install(harness, [1, 4])
    assert.deepStrictEqual(harness.compacted, [index(1)], "the others are still on their way to the disk")
    harness.persist().deliver({ _tag: "Checkpointed" })
    assert.deepStrictEqual(harness.compacted, [index(1), index(3)])
  })
})

describe("a snapshot that passes the writes of a deposed leader", () => {
  it("leaves none of them waiting, even if two were logged at one index", () => {
    const harness = new NodeHarness().lead()
    const ends = ["a", "b", "c"].map((key) => harness.propose(key))
    harness.deliver(append({ from: 2, term: 3, previous: [2, 1], entries: [put(3, 2)] })).persist()
    harness.lead()
    ends.push(harness.propose("d"))
    assert.strictEqual(harness.node.log.last, index(4), "where c was logged before")
    harness.deliver(append({ from: 2, term: 5, previous: [5, 50] })).persist()
    install(harness, [5, 60])
    assert.deepStrictEqual(ends.flatMap(tags), Array(4).fill("OutcomeUnknown"))
    assert.strictEqual(harness.node.writes.places, 0)
  })

  it("has those of sessions sent again: the state knows whether they were executed", () => {
    const harness = new NodeHarness().lead()
    const ends: Array<WriteSettlement> = []
    const record = encodeCommand({ _tag: "Delete", key: "a" as Key, ifRevision: null }, 7, 3)
    const settle = (end: WriteSettlement) => void ends.push(end)
    const write = pendingWrite({ record, deadline: 60_000, origin: null, hops: 0, settle })
    harness.deliver({ _tag: "Propose", write }).deliver(append({ from: 2, term: 3, previous: [3, 50] })).persist()
    harness.take("ForwardRequest")
    install(harness, [3, 60])
    const [sent] = harness.take("ForwardRequest")
    assert.deepStrictEqual([sessionOf(sent!.message.record), sequenceOf(sent!.message.record)], [7, 3])
    const outcome: Outcome = { _tag: "Deleted", revision: 1 as Revision, deleted: 1 }
    harness.deliver(
      peer(2, { _tag: "ForwardReply", id: sent!.message.id, result: { _tag: "Applied", index: index(60), outcome } })
    )
    assert.deepStrictEqual(ends, [{ _tag: "Applied", index: index(60), outcome }])
  })

  it("reports an unknown outcome for those again if no leader takes them", () => {
    const harness = new NodeHarness().lead()
    const ends: Array<WriteSettlement> = []
    const record = encodeCommand({ _tag: "Delete", key: "a" as Key, ifRevision: null }, 7, 3)
    const settle = (end: WriteSettlement) => void ends.push(end)
    harness.deliver({
      _tag: "Propose",
      write: pendingWrite({ record, deadline: harness.now + 5000, origin: null, hops: 0, settle })
    })
    harness.deliver(append({ from: 2, term: 3, previous: [3, 50] })).persist()
    harness.unreachable.add(id(2))
    install(harness, [3, 60])
    harness.elapse(6000).deliver({ _tag: "SweepDue" })
    assert.deepStrictEqual(tags(ends), ["OutcomeUnknown"])
  })
})
