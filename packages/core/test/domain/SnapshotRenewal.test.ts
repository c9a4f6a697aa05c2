import { membership as sample } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { feature, ownFeatures } from "../../src/domain/Features.ts"
import type { ClusterId } from "../../src/domain/Identity.ts"
import { emptyMembership, levelOf, type Membership } from "../../src/domain/Membership.ts"
import { chooseFirstRevision } from "../../src/domain/order/FirstRevision.ts"
import type { LogIndex, Revision, Term } from "../../src/domain/Position.ts"
import { MalformedSnapshot, type SnapshotHeader } from "../../src/domain/Snapshot.ts"
import { chooseStart, renewedHeader } from "../../src/store/SnapshotRenewal.ts"

const clusterId = "e".repeat(32) as ClusterId

const released: Membership = { ...sample, features: ownFeatures & ~feature.origin }
const current: Membership = { ...sample, features: ownFeatures }

/** The snapshot of a cluster that stands at this revision, and has as many other entries in its log. */
const headerAt = (revision: number, membership = released): SnapshotHeader => ({
  clusterId,
  last: { term: 3 as Term, index: 2 * revision as LogIndex },
  membership,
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
  renewedHeader(header, { clusterId, membership: current, nowMs, chance })

/** The snapshot of this cluster after so many writes. */
const written = (header: SnapshotHeader, writes: number): SnapshotHeader => ({
  ...header,
  last: { ...header.last, index: header.last.index + 2 * writes as LogIndex },
  revision: header.revision + writes as Revision
})

describe("the first revision of a new cluster (I86)", () => {
  const founded = (nowMs: number, chance: number): SnapshotHeader => {
    const { revision } = chooseFirstRevision({ nowMs, chance })
    return { ...headerAt(0, { ...current, origin: revision }), revision }
  }
  const beginnings = {
    founded,
    restored: (nowMs: number, chance: number) => restore(headerAt(7, current), nowMs, chance),
    "moved from etcd": (nowMs: number, chance: number) => restore(headerAt(10 ** 9, emptyMembership), nowMs, chance)
  }

  for (const [name, begin] of Object.entries(beginnings)) {
    it(`that is ${name} is above all that earlier ones have reached, and has 14 digits at most for 31 years`, () => {
      for (const beginEarlier of Object.values(beginnings)) {
        for (const seconds of [0.2, 1, 86_400]) {
          const reached = beginEarlier(today, highestChance).revision + 100_000 * (seconds - 0.11)
          assert.isAbove(begin(today + 1000 * seconds, 0).revision, reached)
        }
      }
      assert.isBelow(begin(Date.UTC(2057, 0), highestChance).revision, 10 ** 14)
    })
  }

  it("is above the sessions of a founded cluster, even if they have outrun the clock", () => {
    const first = founded(today, 0)
    const backup = { ...first, last: { ...first.last, index: 10 ** 9 as LogIndex } }
    assert.isAbove(restore(backup, today + 1000, 0).last.index, first.revision + 10 ** 9)
  })

  it("is in microseconds for a backup that is higher than the clock's steps", () => {
    const once = restore(headerAt(7), today, 0)
    assert.deepStrictEqual(chooseStart(once, { nowMs: today + 1000, chance: 0 }), {
      revision: 1000 * (today + 1000) as Revision,
      isClockBehind: false
    })
  })

  it("tells of a clock that is wrong", () => {
    const chance = 0
    assert.isFalse(chooseFirstRevision({ nowMs: today, chance }).isClockBehind)
    assert.deepStrictEqual(chooseFirstRevision({ nowMs: 0, chance }), { revision: 1 as Revision, isClockBehind: true })
    assert.isTrue(chooseStart(founded(today, chance), { nowMs: today - day, chance }).isClockBehind)
    assert.isTrue(chooseStart(restore(headerAt(7), today, chance), { nowMs: today - day, chance }).isClockBehind)
  })

  it("follows minRevision instead of the backup's age, but is never below the clock or the backup", () => {
    const start = (header: SnapshotHeader, minRevision: number) =>
      chooseStart(header, { nowMs: today, chance: 0, minRevision }).revision
    const clock = founded(today, 0).revision
    assert.strictEqual(start(headerAt(7), 1), clock)
    assert.strictEqual(start(headerAt(7, current), 10 ** 15), 10 ** 15)
    assert.strictEqual(start(headerAt(clock, current), 1), 2 * clock + 1)
    assert.throws(() => start(headerAt(2 ** 51), 1), MalformedSnapshot)
  })
})

describe("the first revision of a cluster that is restored from a backup of 0.3.0", () => {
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

  it("is above every earlier restore by versions 0.2.0 and 0.3.0, if the backup is theirs or comes from one", () => {
    for (const backup of [headerAt(7), headerAt(500 * (today - day), current)]) {
      assert.isAbove(restore(backup, today, 0).revision, Math.max(7 + 2 ** 49, 1000 * (today - 1)))
    }
  })

  it("differs between restores at the same time, also if the clock is wrong", () => {
    for (const nowMs of [today, 0, -1, Date.UTC(2500, 0)]) {
      const starts = Array.from(
        { length: 1000 },
        (_, i) => chooseStart(headerAt(7), { nowMs, chance: i / 1000 }).revision
      )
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
    assert.isBelow(header.last.index, restore(headerAt(7), today + day, 0).revision)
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

it("a new cluster has the level of its data, and at least the lowest supported one (I140)", () => {
  const into = { clusterId, membership: { ...current, level: 6 }, nowMs: today, chance: 0 }
  const unleveled = { ...sample, features: ownFeatures & ~feature.level }
  const sources = [unleveled, ...[4, 5, 6, 7].map((level) => ({ ...current, level })), emptyMembership]
  const renewed = sources.map((from) => renewedHeader(headerAt(7, from), into).membership)
  assert.deepStrictEqual(renewed.map(levelOf), [5, 5, 5, 6, 7, 6])
})
