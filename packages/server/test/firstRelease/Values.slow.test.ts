/**
 * A program of the first release that uses the plain functions and values of `@distkv/core`. Their arguments, results
 * and bytes must stay as they were.
 */
import * as Core from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { crc32 } from "node:zlib"
import * as Samples from "./Samples.ts"
import { ada, append, entry, header, identity, index, key, member, membership, revision, row, term } from "./Samples.ts"

describe("constants of the first release", () => {
  it("have the same values", () => {
    const { eventEntryLeased, eventHasEntry, eventHasPrevious, eventPreviousLeased, rowLeased } = Core
    assert.deepStrictEqual([eventHasEntry, eventEntryLeased, eventHasPrevious, eventPreviousLeased], [1, 2, 4, 8])
    const { chunkHeaderBytes, maxChunkBytes, maxRowBytes, snapshotVersion, trailerBytes } = Core
    assert.deepStrictEqual([rowLeased, snapshotVersion, chunkHeaderBytes, trailerBytes], [1, 1, 9, 20])
    assert.deepStrictEqual([maxChunkBytes, maxRowBytes], [262_144, 4_194_304])
    assert.deepStrictEqual(Core.chunkKind, { header: 0, entries: 1, history: 2, sessions: 3, trailer: 255 })
    const { recordHeaderBytes, recordVersion, sequenceAt, sessionAt, unacknowledgedAt } = Core
    assert.deepStrictEqual([recordVersion, recordHeaderBytes], [1, 48])
    assert.deepStrictEqual([sessionAt, sequenceAt, unacknowledgedAt], [24, 32, 40])
    const { maxBoundBytes, maxCallMs, maxCommandBytes, maxDeleteRange, maxKeyBytes, maxTxnOperations } = Core
    assert.deepStrictEqual([maxKeyBytes, maxBoundBytes, maxCommandBytes], [1024, 1025, 2_097_152])
    assert.deepStrictEqual([maxDeleteRange, maxTxnOperations, maxCallMs], [10_000, 128, 60_000])
    const { appendEntryOverheadBytes, appendOverheadBytes, firstCallId, maxMessageBytes, sessionKeyBytes } = Core
    assert.deepStrictEqual([appendOverheadBytes, appendEntryOverheadBytes, maxMessageBytes], [48, 4, 4_194_304])
    assert.deepStrictEqual([firstCallId, sessionKeyBytes], [2 ** 52, 16])
    assert.strictEqual(Core.ownFeatures & 15, 15)
    assert.match(Core.version, /^\d+\.\d+\.\d+/)
  })
})

describe("the log's records", () => {
  it("have the same bytes, and give back their fields", () => {
    const checksums = Samples.commands.map((command) => {
      const fields = Samples.fieldsWith(command)
      const made = Core.entryOf(fields)
      assert.deepStrictEqual(Core.fieldsOf(made), fields)
      assert.deepStrictEqual(Schema.decodeUnknownSync(Schema.toType(Core.LogEntryFields))(fields), fields)
      assert.isTrue(Schema.is(Core.Command)(command))
      assert.strictEqual(made.kind, Core.commandKind[command._tag])
      assert.deepStrictEqual(Core.readRecord(made.record), made)
      assert.deepStrictEqual(Core.entryAt(made.record), made)
      assert.isNull(Core.flawOfRecord(made.record))
      return Core.checksumOf(made.record)
    })
    assert.deepStrictEqual(checksums, [
      1_913_502_189,
      2_831_125_057,
      601_464_581,
      2_798_916_796,
      2_612_280_588,
      357_169_772,
      4_156_298_047,
      3_170_791_341,
      917_955_236,
      112_820_758,
      654_378_230
    ])
  })

  it("are stamped, and carry the session", () => {
    const { record } = Core.entryOf(Samples.fieldsWith({ _tag: "NoOp" }))
    const { sequenceOf, sessionOf, unacknowledgedOf } = Core
    assert.deepStrictEqual([sessionOf(record), sequenceOf(record), unacknowledgedOf(record)], [12, 3, 2])
    const bare = Core.unstamped(record)
    assert.strictEqual(Core.digestOf(bare), Core.digestOf(record))
    assert.deepStrictEqual(Core.stamp(bare, term, index(1)).record, record)
    assert.isString(Core.flawOfRecord(record.map((byte, i) => i === 40 ? byte ^ 1 : byte)))
  })
})

describe("messages between nodes", () => {
  it("have the same bytes and lanes", () => {
    const shared = new Core.SharedEncoding()
    const found = Samples.messages.map(([, message]) => {
      const bytes = Core.encodeMessage(message)
      assert.deepStrictEqual(shared.encode(message), bytes)
      assert.deepStrictEqual(Core.decodeMessage(bytes), message)
      return [crc32(bytes), message] as const
    })
    shared.forget()
    assert.deepStrictEqual(found, Samples.messages)
    const control = Samples.messages.filter(([, message]) => Core.laneOf(message) === "control")
    const forwarded = ["ForwardRequest", "ForwardReply", "ReadIndexRequest", "ReadIndexReply"]
    assert.deepStrictEqual(control.map(([, message]) => message._tag), [...forwarded, "AdminRequest", "AdminReply"])
    assert.strictEqual(Core.encodedSize(append), Core.encodeMessage(append).length)
    assert.throws(() => Core.decodeMessage(Uint8Array.of(1, 2)), Core.MalformedMessage)
  })

  it("are judged by the same rules", () => {
    const own: Core.PeerIdentity = {
      clusterId: identity.clusterId,
      incarnation: identity.incarnation,
      nodeId: ada,
      publicKey: member.publicKey,
      features: 15
    }
    const [, second] = membership.members
    const bob: Core.PeerIdentity = { ...own, nodeId: second!.id, publicKey: second!.publicKey }
    const judge = (peer: Core.PeerIdentity): Core.PeerStanding => Core.judgePeer(own, membership, peer)
    const eve = { ...own, nodeId: "eve" as Core.NodeId, publicKey: "ssh-ed25519 EEEE" as Core.PublicKey }
    const sue = {
      ...own,
      nodeId: "sue" as Core.NodeId,
      publicKey: "ssh-ed25519 SSSS" as Core.PublicKey,
      clusterId: null
    }
    const standings = [bob, eve, sue].map(judge)
    assert.deepStrictEqual(standings, [{ _tag: "member" }, { _tag: "removed" }, { _tag: "guest" }])
    const { address, id, incarnation, publicKey } = { ...member, ...sue, id: sue.nodeId }
    const command: Core.AdminCommand = { _tag: "Join", id, incarnation, publicKey, address, http: null, learner: false }
    const join: Core.PeerMessage = { _tag: "AdminRequest", id: Core.firstCallId, hops: 0, remainingMs: 5, command }
    assert.deepStrictEqual(standings.map((standing) => Core.maySay(standing, sue, join)), [true, true, true])
    assert.deepStrictEqual(standings.map((standing) => Core.maySay(standing, bob, append)), [true, false, false])
    assert.strictEqual(Core.removedNotice._tag, "Refused")
    const { nodeId: from, ...known } = bob
    const envelope: Core.Envelope = Core.envelopeOf(bob, append)
    const { message, ...sender } = envelope
    assert.strictEqual(message, append)
    assert.deepStrictEqual(sender, {
      from,
      incarnation,
      publicKey: known.publicKey,
      clusterId: known.clusterId,
      features: 15
    })
    assert.deepStrictEqual(Core.directoryOf(membership, Core.emptyMembership).tombstones, [])
  })
})

describe("keys, entries and positions", () => {
  it("keep their rules", () => {
    assert.deepStrictEqual(["", "a", "\ud800", "ü".repeat(513)].map(Core.isKey), [false, true, false, false])
    assert.deepStrictEqual(["", "a".repeat(1025), "a".repeat(1026)].map(Core.isBound), [true, true, false])
    assert.deepStrictEqual(["\u{10000}", "\uffff", "b", "a"].sort(Core.compareKeys), ["a", "b", "\uffff", "\u{10000}"])
    assert.strictEqual(Core.withoutValue(row).value.length, 0)
    const lent = { ...row, value: new Uint8Array(100).subarray(3, 5) }
    assert.strictEqual(Core.withOwnValue(lent).value.buffer.byteLength, 2)
    assert.deepStrictEqual([Core.after(index(3)), Core.after(index(3), 2), Core.before(index(3), 2)], [4, 5, 1])
    assert.deepStrictEqual(Core.logStart, { term: 0, index: 0 })
    assert.deepStrictEqual([12, 13].map((id) => Core.isMemberSession(id as Core.SessionId)), [false, true])
    assert.strictEqual(Core.findMember(membership, ada), member)
    assert.deepStrictEqual(Core.voterIds(membership), [ada])
    assert.isTrue(Core.hasFeature(membership, "sessions"))
    assert.isFalse(Core.hasFeature(Core.emptyMembership, "sessions"))
    assert.deepStrictEqual(Object.keys(Core.refusalText), ["removed", "rolledBack"])
  })

  it("are checked by the same schemas", () => {
    const accepted: ReadonlyArray<readonly [Schema.Top, unknown]> = [
      [Core.Address, member.address],
      [Core.AdminCommand, { _tag: "PromoteMember", id: ada, force: true }],
      [Core.AdminResult, { _tag: "Removed", id: ada }],
      [Core.ClusterId, Samples.clusterId],
      [Core.Entry, row],
      [Core.ForwardResult, { _tag: "Applied", index: 1, outcome: { _tag: "Done", revision: 1 } }],
      [Core.HttpAddress, member.http],
      [Core.Identity, identity],
      [Core.Incarnation, Samples.incarnation],
      [Core.Key, "a"],
      [Core.KeyRange, { _tag: "All" }],
      [Core.Limits, Core.defaultLimits],
      [Core.Link, { id: ada, accepts: true, connected: true }],
      [Core.LogId, Core.logStart],
      [Core.LogIndex, 1],
      [Core.Member, member],
      [Core.Membership, membership],
      [Core.NodeId, ada],
      [Core.Outcome, { _tag: "CompareFailed", revision: 1, current: null }],
      [Core.PeerMessageFields, Samples.messages[0]![1]],
      [Core.PublicKey, member.publicKey],
      [Core.Refusal, "removed"],
      [Core.Revision, 1],
      [Core.SessionId, 12],
      [Core.SessionOwner, { member: ada, run: 1 }],
      [Core.Settings, Core.defaultSettings],
      [Core.SnapshotHeader, header],
      [Core.SnapshotId, Samples.snapshotId],
      [Core.Standing, "learner"],
      [Core.Start, { join: ["127.0.0.1:12000"] }],
      [Core.Term, 1],
      [Core.Tombstone, membership.tombstones[0]]
    ]
    for (const [schema, value] of accepted) {
      assert.isTrue(Schema.is(schema)(value), JSON.stringify(value))
      assert.isFalse(Schema.is(schema)(Symbol.iterator))
    }
  })
})

describe("snapshots and the rows of sessions", () => {
  it("have the same bytes", () => {
    const session: Core.SnapshotRow = { _tag: "Session", row: Core.sessionKey(Samples.session, 0) }
    const rows = [{ _tag: "Entry", entry: row } as const, { _tag: "Event", event: Samples.event } as const, session]
    const chunks: Array<Uint8Array> = []
    const writer = new Core.SnapshotWriter(header, (chunk) => void chunks.push(chunk.slice()))
    for (const one of rows) writer.add(one)
    const id = writer.end()
    assert.deepStrictEqual(id, { last: header.last, bytes: 832, checksum: 1_309_155_986 })
    const seen: Array<unknown> = []
    const handler: Core.SnapshotHandler = { header: (found) => seen.push(found), row: (found) => seen.push(found) }
    const reader = new Core.SnapshotReader(handler)
    for (const chunk of chunks) reader.push(chunk)
    assert.deepStrictEqual(reader.end(), { id, header })
    assert.deepStrictEqual(seen, [header, ...rows])
    assert.isTrue(Core.isSameSnapshot(id, { ...id }))
    assert.deepStrictEqual(Core.headerText.decode(Core.headerText.encode(header)), header)
    assert.deepStrictEqual(Core.headerOfState(Core.metaOfSnapshot(header), Samples.clusterId), header)
    assert.throws(() => new Core.SnapshotReader(handler).end(), Core.MalformedSnapshot)
    const malformed = new Core.MalformedSnapshot("why", { cause: "damage" })
    const { _tag: tag, cause, message, name } = malformed
    assert.deepStrictEqual([tag, name, message, cause], ["MalformedSnapshot", "MalformedSnapshot", "why", "damage"])
    assert.strictEqual(new Core.MalformedSnapshot().message, "")
  })

  it("are kept in order", () => {
    const bytes = new Uint8Array(20)
    assert.strictEqual(Core.putSessionKey(bytes, Samples.session, 2), 16)
    assert.deepStrictEqual([bytes[7], bytes[15], Core.swapped(1)], [12, 2, 2 ** 24])
    const map = new Core.SessionRowMap([bytes])
    map.change([{ session: Samples.session, block: 1, bytes: Core.sessionKey(Samples.session, 1) }])
    assert.deepStrictEqual(map.all().map((one) => one[15]), [1, 2])
    map.change([{ session: Samples.session, block: 2, bytes: null }])
    assert.strictEqual(map.all().length, 1)
  })

  it("follow the log's rules", () => {
    assert.deepStrictEqual(Core.initialHardState, { term: 0 as Core.Term, votedFor: null })
    const write: Core.LogWrite = { hardState: null, entries: [entry({ _tag: "NoOp" }, 5)] }
    assert.isNull(Core.flawOfWrite(write, index(1), index(4)))
    assert.isString(Core.flawOfWrite(write, index(1), index(3)))
    assert.isNull(Core.flawOfWrite({ ...write, reset: { term, index: index(4) } }, index(1), index(1)))
    assert.strictEqual(revision(1), 1)
    assert.strictEqual(key("a"), "a")
  })
})
