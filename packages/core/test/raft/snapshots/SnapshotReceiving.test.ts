/** What a node becomes when a snapshot has taken the place of its state (thesis §5.1, §4.2.2). */
import { assert, describe, it } from "@effect/vitest"
import type { Membership } from "../../../src/domain/Membership.ts"
import type { Revision } from "../../../src/domain/Position.ts"
import type { SnapshotHeader, SnapshotId } from "../../../src/domain/Snapshot.ts"
import type { StateMeta } from "../../../src/ports/StateStore.ts"
import type { WriteSettlement } from "../../../src/raft/writes/PendingWrite.ts"
import { RowTables } from "../../../src/store/tables/RowTables.ts"
import { cluster, clusterId } from "../Clusters.ts"
import { configure, put } from "../Entries.ts"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"
import { append, peer } from "../PeerMessages.ts"
import { index, term } from "../rules/Logs.ts"
import { node as id, nodes } from "../rules/Voters.ts"
import { kept, piece, prepared, snapshot as snapshotOf } from "../SnapshotMessages.ts"

const last = { term: term(2), index: index(10) }
const snapshot: SnapshotId = { last, bytes: 3, checksum: 7 }

const metaOf = (membership: Membership): StateMeta => ({
  applied: last,
  revision: 9 as Revision,
  compactRevision: 0 as Revision,
  historyBytes: 0,
  historyCutBytes: 0,
  keys: 0,
  membership
})

const without = (n: number): Membership => {
  const { members, ...rest } = cluster(3)
  const gone = members.find((member) => member.id === id(n))!
  return {
    ...rest,
    members: members.filter((member) => member !== gone),
    tombstones: [{ id: gone.id, publicKey: gone.publicKey }]
  }
}

/** Sends a snapshot that ends with entry 10 of term 2 and holds this membership, and lets it be installed. */
const install = (harness: NodeHarness, membership: Membership): NodeHarness => {
  harness.deliver(append({ from: 2, term: 2, previous: [2, 10] })).persist()
  harness.deliver(
    peer(2, { _tag: "SnapshotPiece", term: term(2), id: snapshot, offset: 0, data: new Uint8Array(3) }),
    { _tag: "SnapshotKept", id: snapshot, bytes: 3 }
  )
  const { applied: _, ...meta } = metaOf(membership)
  const header: SnapshotHeader = { ...meta, clusterId, last, digest: null }
  harness.deliver({ _tag: "SnapshotPrepared", id: snapshot, header })
  return harness
}

const installed = (harness: NodeHarness, membership: Membership): NodeHarness =>
  install(harness, membership).deliver({
    _tag: "SnapshotInstalled",
    meta: metaOf(membership),
    tables: new RowTables()
  })
    .persist()

describe("an installed snapshot", () => {
  it("takes the log's place, with the membership that it holds", () => {
    const harness = installed(new NodeHarness({ log: [1, 1] }), without(3))
    const { commit, log, machine, membership } = harness.node
    assert.deepStrictEqual([harness.asked, log.last, commit], [
      ["receive 10", "append 3", "prepare", "install"],
      10,
      10
    ])
    assert.strictEqual(machine.applied, last.index)
    assert.deepStrictEqual(membership.members.map((one) => one.id), [id(1), id(2)])
    assert.deepStrictEqual(harness.directory?.members.map((one) => one.id), nodes(2), "and the transport knows")
  })

  it("tells a node that was away that it is removed: it remembers that, calls no member and never campaigns again", () => {
    const harness = installed(new NodeHarness({ log: [1, 1] }), without(1))
    assert.deepStrictEqual([harness.saved, harness.directory?.members], [["removed"], []])
    harness.elapse(100_000).deliver({ _tag: "ElectionDue" })
    assert.strictEqual(harness.node.role, "Follower")
  })

  it("leaves a log that has its last entry as it is, and a removal in what follows is none before it is committed", () => {
    const harness = new NodeHarness({ log: [1, 1] })
    install(harness, cluster(3))
    const entries = [...Array.from({ length: 8 }, (_, i) => put(2, i + 3)), configure(2, 11, without(1))]
    harness.deliver(append({ from: 2, term: 2, previous: [1, 2], entries })).persist()
    harness.deliver({ _tag: "SnapshotInstalled", meta: metaOf(cluster(3)), tables: new RowTables() })
    assert.deepStrictEqual([harness.node.log.last, harness.node.commit, harness.saved], [index(11), index(10), []])
    harness.deliver(append({ from: 2, term: 2, previous: [2, 11], committed: 11 }))
    assert.deepStrictEqual(harness.saved, ["removed"])
  })
})

describe("a write through a node that takes in a snapshot", () => {
  const receiving = () =>
    new NodeHarness({ log: [1, 1] }).deliver(append({ from: 2, term: 2, previous: [2, 10] })).persist().deliver(
      piece({ from: 2, term: 2, id: snapshot, offset: 0, length: 1 })
    )
  const tags = (ends: ReadonlyArray<WriteSettlement>) =>
    ends.map((end) => end._tag === "Failed" ? end.error._tag : end._tag)

  it("waits for it, and then goes to the leader", () => {
    const harness = receiving()
    const ends = harness.propose("a")
    assert.lengthOf(harness.take("ForwardRequest"), 0)
    harness.deliver(piece({ from: 2, term: 2, id: snapshot, offset: 1, length: 2 }), {
      _tag: "SnapshotKept",
      id: snapshot,
      bytes: 3
    })
    harness.deliver(prepared(snapshot)).deliver({
      _tag: "SnapshotInstalled",
      meta: metaOf(cluster(3)),
      tables: new RowTables()
    }).persist()
    assert.lengthOf(harness.deliver({ _tag: "SweepDue" }).take("ForwardRequest"), 1)
    assert.deepStrictEqual(ends, [])
  })

  it("is refused if that takes long, before anything was sent", () => {
    const harness = receiving()
    const ends = harness.propose("a")
    harness.elapse(electionTimeout).deliver(append({ from: 2, term: 2, previous: [2, 10], round: 2 }), {
      _tag: "SweepDue"
    })
    assert.deepStrictEqual(tags(ends), ["NoLeader"])
    assert.lengthOf(harness.take("ForwardRequest"), 0)
  })
})

describe("a snapshot for which the disk has no room", () => {
  const id = snapshotOf(2, 10, 300)
  const space = (bytes: number) => ({ _tag: "SpaceChanged", full: bytes <= 0, bytes }) as const
  const following = () => {
    const harness = new NodeHarness({ log: [1, 1] }).deliver(append({ from: 2, term: 2, previous: [2, 10] })).persist()
    harness.asked.length = 0
    return harness
  }

  it("is refused, which is said once and not for every piece; with room for two of it, it is taken", () => {
    const harness = following().deliver(space(599))
    for (let i = 0; i < 5; i++) harness.deliver(piece({ from: 2, term: 2, id, offset: 0, length: 100 }))
    assert.deepStrictEqual(harness.asked, ["no room for 10"])
    harness.deliver(space(600), piece({ from: 2, term: 2, id, offset: 0, length: 100 }))
    assert.deepStrictEqual(harness.asked.slice(1), ["receive 10", "append 100"])
  })

  it("is given up when the disk's reserve is reached, while it comes in and while a state is made of it", () => {
    for (const bytes of [100, 300]) {
      const harness = following().deliver(
        space(600),
        piece({ from: 2, term: 2, id, offset: 0, length: bytes }),
        kept(id, bytes)
      )
      harness.asked.length = 0
      harness.deliver(space(0), piece({ from: 2, term: 2, id, offset: 0, length: 100 }))
      assert.deepStrictEqual([harness.asked, harness.node.receiving.incoming], [["abandon", "no room for 10"], null])
      harness.deliver(space(600), piece({ from: 2, term: 2, id, offset: 0, length: 100 }), space(-1))
      assert.deepStrictEqual(harness.asked.slice(2), ["receive 10", "append 100", "abandon", "no room for 10"])
    }
  })

  it("is no longer given up once it is about to take the place of the state, which frees space", () => {
    const harness = following().deliver(piece({ from: 2, term: 2, id, offset: 0, length: 300 }), kept(id, 300))
    harness.node.machine.freeze()
    harness.deliver(prepared(id), space(0))
    assert.strictEqual(harness.node.receiving.incoming?.phase, "Prepared")
  })
})
