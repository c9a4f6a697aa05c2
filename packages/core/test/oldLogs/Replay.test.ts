/** Replays logs from before each rule of `LogRules.ts`. Their entries must have the effect that they had at first. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Command } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import { feature, ownFeatures } from "../../src/domain/Features.ts"
import { emptyMembership } from "../../src/domain/Membership.ts"
import type { SessionId } from "../../src/domain/Position.ts"
import { pastSnapshotVersion, snapshotVersion } from "../../src/domain/Snapshot.ts"
import type { TxnOperation } from "../../src/domain/Txn.ts"
import { SnapshotReader } from "../../src/formats/SnapshotReader.ts"
import * as StateSnapshot from "../../src/ports/StateSnapshot.ts"
import { isLostAnswer } from "../../src/store/ExactlyOnce.ts"
import { clientSessions } from "../../src/store/tables/WriteSessions.ts"
import { applyInParts, clusterId, Machine } from "../store/Machine.ts"

const value = Buffer.from("v")

const configure = (features: number, level: number): Command => ({
  _tag: "Configure",
  membership: { ...emptyMembership, features, ...level > 1 && { level } }
})

/** A log of a cluster that lacks these features. */
const beginLog = (lacking: number, level = 1): Machine => {
  const machine = new Machine()
  machine.apply(configure(ownFeatures & ~lacking, level))
  return machine
}

const put = (key: string): Command & { readonly _tag: "Put" } => ({
  _tag: "Put",
  key: key as Key,
  value,
  ifRevision: null,
  previous: true,
  leaseId: null
})

const set = (key: string): TxnOperation => ({ _tag: "Set", key: key as Key, value, previous: false, leaseId: null })

const txn = (...whenHeld: ReadonlyArray<TxnOperation>): Command => ({
  _tag: "GuardedTxn",
  guards: [],
  whenHeld,
  otherwise: []
})

describe("a repeated write that answers with the entry that it replaced", () => {
  /** The key is the second of its revision. `isLost` would make the digest count the first answer. */
  const repeat = (lacking: number, isCut: boolean) => {
    const machine = beginLog(lacking)
    const place = { session: machine.openSession(), sequence: 1 }
    machine.apply(txn(set("a"), set("b")))
    if (isCut) machine.apply({ _tag: "Compact", revision: machine.inner.revision })
    machine.apply(put("b"), place)
    const answer = machine.apply(put("b"), place)
    return { tag: answer._tag, isLost: isLostAnswer(answer) }
  }

  // fails-with: old-log-answers-from-any-event, old-log-loses-answers
  it("had expired if that entry was not the first event of its revision", () => {
    assert.deepStrictEqual(repeat(feature.answers, false), { tag: "SessionExpired", isLost: false })
    assert.deepStrictEqual(repeat(0, false), { tag: "Put", isLost: false })
  })

  // fails-with: old-log-answers-from-the-past, old-log-loses-cut-answers
  it("had expired if that entry's event was cut", () => {
    assert.deepStrictEqual(repeat(feature.pastAnswers, true), { tag: "SessionExpired", isLost: false })
    assert.deepStrictEqual(repeat(0, true), { tag: "Put", isLost: false })
  })
})

// fails-with: old-log-shares-sessions
it("a new session replaced the least recently used one, whoever had opened it", () => {
  const keepsOthers = (lacking: number): boolean => {
    const machine = beginLog(lacking)
    const other = machine.openSession() as SessionId
    for (let i = 0; i < clientSessions; i++) machine.apply({ _tag: "OpenOwnedSession", owner: "many" })
    return machine.inner.sessions.find(other) !== undefined
  }
  assert.deepStrictEqual([feature.sessionShares, 0].map(keepsOthers), [false, true])
})

// fails-with: old-log-stores-ttls-in-entries
it("an entry did not hold its time to live", () => {
  const readStoredTtl = (lacking: number): number | undefined => {
    const machine = beginLog(lacking)
    machine.apply({ ...put("a"), ttl: 1000 })
    return machine.inner.eventAt(machine.inner.revision)?.entry?.ttl
  }
  assert.deepStrictEqual([feature.entryTtls, 0].map(readStoredTtl), [undefined, 1000])
})

describe("a log without the readable past", () => {
  const writeTwice = (lacking: number): Machine => {
    const machine = beginLog(lacking)
    for (let i = 0; i < 2; i++) machine.apply(put("a"))
    machine.checkpoint()
    return machine
  }

  // fails-with: old-log-begins-the-past
  it("gave its first write the revision 1", () => {
    assert.deepStrictEqual([feature.past, 0].map((lacking) => beginLog(lacking).apply(put("a")).revision), [1, 2])
  })

  // fails-with: old-log-has-a-past
  it("can be read only at its last revision, and from there on once the past begins", () => {
    const machine = writeTwice(feature.past)
    machine.apply(put("a"))
    assert.strictEqual(machine.inner.readableFrom, 3)
    machine.apply(configure(ownFeatures, 1))
    machine.apply(put("a"))
    machine.checkpoint()
    assert.deepStrictEqual([machine.inner.readableFrom, machine.inner.revision], [3, 4])
  })

  // fails-with: old-state-in-memory-has-a-new-snapshot, old-state-has-a-new-snapshot
  it("has snapshots of version 1, whose events lack the values that they replaced", () => {
    const listVersions = (lacking: number): ReadonlyArray<number> => {
      const snapshot = writeTwice(lacking).snapshot()
      const bytes = Effect.runSync(snapshot.read(0, snapshot.id.bytes))
      const reader = new SnapshotReader({ header: () => undefined, row: () => undefined })
      reader.push(bytes)
      return [reader.version, StateSnapshot.formatOf(Effect.runSync(StateSnapshot.decode([bytes])), clusterId).version]
    }
    assert.deepStrictEqual(listVersions(feature.past), [snapshotVersion, snapshotVersion])
    assert.deepStrictEqual(listVersions(0), [pastSnapshotVersion, pastSnapshotVersion])
  })
})

describe("a range delete below level 5 reached the keys below .distkv/index/", () => {
  const key = ".distkv/index/mine" as Key
  const range = { _tag: "All" } as const

  const isDeletedBy = (apply: (machine: Machine) => unknown) => (level: number): boolean => {
    const machine = beginLog(0, 4)
    machine.apply(put(key))
    machine.apply(configure(ownFeatures, level))
    apply(machine)
    return machine.inner.get(key) == null
  }

  // fails-with: old-log-spares-index-keys
  it("by itself", () => {
    const isDeleted = isDeletedBy((machine) => machine.apply({ _tag: "DeleteRange", range }))
    assert.deepStrictEqual([4, 5].map(isDeleted), [true, false])
  })

  // fails-with: old-txn-spares-index-keys
  it("in a transaction", () => {
    const isDeleted = isDeletedBy((machine) => machine.apply(txn({ _tag: "DeleteRange", range, limit: null })))
    assert.deepStrictEqual([4, 5].map(isDeleted), [true, false])
  })

  // fails-with: old-prepared-txn-spares-index-keys
  it("in a transaction that is prepared in parts", () => {
    const isDeleted = isDeletedBy((machine) =>
      applyInParts(machine, txn({ _tag: "DeleteRange", range, limit: null }), 1)
    )
    assert.deepStrictEqual([4, 5].map(isDeleted), [true, false])
  })
})
