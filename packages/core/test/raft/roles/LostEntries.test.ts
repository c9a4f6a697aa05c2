/** A follower stops on proof that its leader lacks a committed entry, and only then (I260). */
import { assert, describe, it } from "@effect/vitest"
import { ownFeatures } from "../../../src/domain/Features.ts"
import { type LogId, maxTermStarts } from "../../../src/domain/Position.ts"
import { type CommittedHistory, findLostAt, findLostInSnapshot } from "../../../src/raft/rules/LostEntries.ts"
import { Machine } from "../../store/Machine.ts"
import { cluster } from "../Clusters.ts"
import { NodeHarness } from "../NodeHarness.ts"
import { append, peer } from "../PeerMessages.ts"
import { at, followerLog, idAt, index, shared, type Terms } from "../rules/Logs.ts"
import { askedOf, kept, piece, prepared, snapshot } from "../SnapshotMessages.ts"

/** All logs of this length with terms from `least` to 3. */
const listLogs = (length: number, least = 1): ReadonlyArray<Terms> =>
  length === 0
    ? [[]]
    : [1, 2, 3].filter((one) => one >= least).flatMap((one) => listLogs(length - 1, one).map((rest) => [one, ...rest]))

/** The starts of the terms of a log, as a state keeps them from the index `since` on. */
const listStarts = (log: Terms, since: number): ReadonlyArray<LogId> =>
  log.flatMap((one, i) => i + 1 === since || (i >= since && one !== log[i - 1]) ? [at(one, i + 1)] : [])

const historyOf = (log: Terms, commit: number, base: number, since: number): CommittedHistory => {
  const { terms } = followerLog(log)
  terms.dropUpTo(index(base))
  return { commit: index(commit), terms, termStarts: listStarts(log.slice(0, commit), since) }
}

describe("among all short logs", () => {
  const logs = [1, 3, 5].flatMap((length) => listLogs(length))
  const cases = logs.flatMap((own) =>
    logs.flatMap((theirs) => own.flatMap((_, i) => [0, i, i + 1].map((base) => ({ own, theirs, commit: i + 1, base }))))
  )

  // fails-with: stops-for-an-uncommitted-entry
  it("a leader that has all committed entries is never blamed", () => {
    for (const { base, commit, own, theirs } of cases.filter((one) => shared(one.own, one.theirs) >= one.commit)) {
      for (let since = 1; since <= 6; since++) {
        const history = historyOf(own, commit, base, since)
        for (let last = 0; last <= theirs.length; last++) {
          assert.isNull(findLostAt(history, idAt(theirs, last)))
          assert.isNull(findLostInSnapshot(history, idAt(theirs, last), listStarts(theirs.slice(0, last), since)))
        }
      }
    }
  })

  it("a snapshot with another term at a committed index is always found, if both sides know their terms", () => {
    for (const { base, commit, own, theirs } of cases) {
      if (shared(own, theirs) >= Math.min(commit, theirs.length)) continue
      const last = idAt(theirs, theirs.length)
      assert.isNotNull(findLostInSnapshot(historyOf(own, commit, base, 1), last, listStarts(theirs, 1)))
    }
  })
})

describe("a follower", () => {
  const follow = (): NodeHarness =>
    new NodeHarness({ log: [1, 1, 1] }).deliver(append({ from: 2, term: 1, previous: [1, 3], committed: 3 }))

  // fails-with: rejects-a-committed-conflict
  it("stops if a heartbeat names another term for a committed entry", () => {
    assert.throws(() => follow().deliver(append({ from: 3, term: 2, previous: [2, 3] })), /committed entry 3/)
  })

  // fails-with: trusts-a-shorter-snapshot
  it("stops instead of claiming to hold a shorter snapshot of another history", () => {
    const other = piece({ from: 3, term: 2, id: snapshot(2, 2), offset: 0, length: 300 })
    assert.throws(() => follow().deliver(other), /committed entry 2/)
  })

  // fails-with: serves-a-read-index-of-another-history
  it("stops instead of serving a read at an index that it has committed in an earlier term", () => {
    const harness = follow().deliver(append({ from: 3, term: 2, previous: [1, 1] })).persist()
    const ends = harness.read()
    const { id } = harness.take("ReadIndexRequest")[0]!.message
    assert.throws(() => harness.deliver(peer(3, { _tag: "ReadIndexReply", id, index: index(2) })), /committed entry 2/)
    assert.isEmpty(ends)
  })

  // fails-with: installs-before-its-term-is-durable
  it("installs a snapshot only once the sender's term is durable", () => {
    const id = snapshot(1, 10)
    const harness = follow().deliver(
      piece({ from: 3, term: 3, id, offset: 0, length: 300 }),
      kept(id, 300),
      prepared(id)
    )
    assert.notInclude(askedOf(harness), "install")
    assert.include(askedOf(harness.persist()), "install")
  })
})

describe("the state", () => {
  const configure = (machine: Machine, level: number, term: number): void =>
    void machine.apply({ _tag: "Configure", membership: { ...cluster(3), features: ownFeatures, level } }, { term })

  // fails-with: keeps-terms-before-level-5
  it("keeps the starts of terms only from level 5 on, as every replica of an old log does", () => {
    const machine = new Machine()
    configure(machine, 4, 1)
    machine.apply({ _tag: "NoOp" }, { term: 2 })
    assert.isEmpty(machine.inner.tables.takeRows())
    configure(machine, 5, 2)
    configure(machine, 5, 2)
    machine.apply({ _tag: "NoOp" }, { term: 4 })
    assert.deepStrictEqual(machine.inner.tables.termStarts.all, [at(2, 3), at(4, 5)])
  })

  it("keeps only the recent ones, also through checkpoints and a snapshot", () => {
    const machine = new Machine()
    configure(machine, 5, 1)
    for (let term = 2; term <= 300; term++) {
      machine.apply({ _tag: "NoOp" }, { term })
      if (term % 100 === 0) machine.checkpoint()
    }
    const both = [machine, Machine.of(machine)]
    for (const one of both) one.apply({ _tag: "NoOp" }, { term: 301 })
    const expected = Array.from(
      { length: maxTermStarts },
      (_, i) => at(302 - maxTermStarts + i, 302 - maxTermStarts + i)
    )
    for (const { inner } of both) assert.deepStrictEqual(inner.tables.termStarts.all, expected)
    assert.strictEqual(both[0]!.inner.digest.current, both[1]!.inner.digest.current)
  })
})
