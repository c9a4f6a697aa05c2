import { assert, describe, it } from "@effect/vitest"
import type { ClusterId } from "../../src/domain/Identity.ts"
import { emptyMembership } from "../../src/domain/Membership.ts"
import type { LogIndex, Revision, Term } from "../../src/domain/Position.ts"
import { MalformedSnapshot, type SnapshotHeader } from "../../src/domain/Snapshot.ts"
import { chooseStart, renewedHeader } from "../../src/store/SnapshotRenewal.ts"

const clusterId = "e".repeat(32) as ClusterId

/** The snapshot of a cluster that stands at this revision, and has as many other entries in its log. */
const headerAt = (revision: number): SnapshotHeader => ({
  clusterId,
  last: { term: 3 as Term, index: 2 * revision as LogIndex },
  membership: emptyMembership,
  revision: revision as Revision,
  compactRevision: 0 as Revision,
  historyBytes: 0,
  historyCutBytes: 0,
  keys: 0,
  digest: null
})

const highestChance = 1 - 2 ** -52

const today = Date.UTC(2027, 0, 1)
const day = 86_400_000

const restore = (header: SnapshotHeader, nowMs: number, chance: number): SnapshotHeader =>
  renewedHeader(header, { clusterId, membership: emptyMembership, nowMs, chance })

/** The snapshot of this cluster after so many writes. */
const written = (header: SnapshotHeader, writes: number): SnapshotHeader => ({
  ...header,
  last: { ...header.last, index: header.last.index + 2 * writes as LogIndex },
  revision: header.revision + writes as Revision
})

describe("the first revision of a restored cluster", () => {
  it("is above all that an earlier restore has reached, whatever was drawn and whichever backup it had", () => {
    for (const [seconds, writes] of [[0.2, 0], [1, 200_000], [86_400, 86_400 * 200_000]] as const) {
      const earlier = written(restore(headerAt(1_000_000), today, highestChance), writes)
      for (const backup of [headerAt(1_000_000), headerAt(7)]) {
        const later = restore(backup, today + 1000 * seconds, 0)
        assert.isAbove(later.revision, earlier.revision)
        assert.isAbove(later.last.index, earlier.last.index, "session ids derive from the index")
      }
    }
  })

  it("is above every first restore by version 0.2.0", () => {
    assert.isAbove(restore(headerAt(7), today, 0).revision, 7 + 2 ** 49)
  })

  it("differs between restores at the same time, also if the clock is wrong", () => {
    for (const nowMs of [today, 0, -1, Date.UTC(2500, 0)]) {
      const starts = Array.from({ length: 1000 }, (_, i) => chooseStart(headerAt(7), { nowMs, chance: i / 1000 }))
      assert.strictEqual(new Set(starts).size, starts.length)
      for (const start of starts) assert.isTrue(start > 14 && Number.isSafeInteger(2 * start + 10 ** 14), `${start}`)
    }
  })

  it("rises for backups of restored clusters, without using up the numbers", () => {
    let header = headerAt(1_000_000)
    for (let i = 0; i < 1000; i++) {
      const [first, second] = [
        restore(header, today + i * 2000, highestChance),
        restore(header, today + i * 2000 + 1000, 0)
      ]
      assert.isAbove(first.revision, header.revision)
      assert.isAbove(second.revision, written(first, 200_000).revision)
      header = written(second, 200_000)
    }
    assert.isBelow(header.last.index, 1000 * (today + day))
  })

  it("rises for a backup that is ahead of the clock, a thousand times in a row", () => {
    let header = restore(headerAt(7), today + 365 * day, 0)
    assert.isAbove(restore(header, today + 1000, 0).revision, restore(header, today, highestChance).revision + 10_000)
    for (let i = 0; i < 1000; i++) {
      const next = restore(header, today, highestChance)
      assert.isAbove(next.revision, header.revision + 10 ** 9)
      header = next
    }
    const nineYears = 100_000 * 3600 * 24 * 365 * 9
    assert.isTrue(Number.isSafeInteger(2 * (header.last.index + nineYears) + 1), "the session of such an entry")
  })

  it("is refused if too few numbers are left, with the remedy", () => {
    for (const revision of [2 ** 51 - 2 ** 41, 2 ** 51, Number.MAX_SAFE_INTEGER / 2]) {
      assert.throws(
        () => restore(headerAt(Math.floor(revision)), today, 0),
        MalformedSnapshot,
        /copy its entries into an empty cluster/u
      )
    }
  })
})
