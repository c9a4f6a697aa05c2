import { assert, describe, it } from "@effect/vitest"
import { type Reading, WriteBudget } from "../../../src/raft/catchup/WriteBudget.ts"

const MB = 1_000_000

/** Returns a function that lets seconds pass, in which the follower acknowledges so many megabytes each. */
const startFollower = ({ isSpent = false } = {}) => {
  const budget = new WriteBudget({ electionTimeout: 1000, burstBytes: 8 * MB }, 0, 0)
  let [now, acknowledgedBytes] = [0, 0]
  return (seconds: number, speed: number, reading: Partial<Reading> = {}): WriteBudget => {
    for (let beat = 0; beat < 10 * seconds; beat++) {
      acknowledgedBytes += speed * MB / 10
      now += 100
      if (isSpent) budget.bytes = -1
      budget.refill(
        { phase: "Receiving", snapshotBytesLeft: 0, spareBytes: 100 * MB, acknowledgedBytes, ...reading },
        now
      )
    }
    return budget
  }
}

describe("the writers' budget", () => {
  it("grows at half the follower's speed, and saves up no more than a burst", () => {
    const budget = startFollower()(60, 20)
    assert.isTrue(budget.applies)
    assert.closeTo(budget.bytesPerMs, 10_000, 1)
    assert.closeTo(budget.bytes, 9 * MB, 100)
  })

  it("grows more slowly if the log would outgrow its room before the snapshot has arrived", () => {
    assert.closeTo(startFollower()(60, 20, { snapshotBytesLeft: 500 * MB }).bytesPerMs, 2000, 1)
  })

  it("saves up less when the log's room shrinks", () => {
    const pass = startFollower()
    pass(60, 20)
    assert.closeTo(pass(0.1, 20, { spareBytes: 8 * MB }).bytes, 2 * MB, 100)
  })

  it("does not shrink when the follower has little left to receive", () => {
    const pass = startFollower()
    pass(60, 20)
    assert.closeTo(pass(5, 1, { phase: "Near" }).bytesPerMs, 10_000, 1)
  })

  it("spreads the spare room while a snapshot is built, but not for ever", () => {
    const pass = startFollower({ isSpent: true })
    const budget = pass(29, 0, { phase: "Waiting", spareBytes: 30 * MB })
    assert.deepStrictEqual([budget.applies, budget.bytesPerMs], [true, 3000])
    assert.isFalse(pass(2, 0, { phase: "Waiting" }).applies)
    assert.isTrue(pass(1, 0.1).applies, "even a slow follower gets its chance afterwards")
  })

  it("gives up on a crawling follower only after writers were slowed, and tries again later", () => {
    assert.isTrue(startFollower()(100, 0.1).applies)
    const pass = startFollower({ isSpent: true })
    assert.deepStrictEqual([29, 2, 298, 2].map((seconds) => pass(seconds, 0.1).applies), [true, false, false, true])
  })

  it("does not apply to a follower that has never moved", () => {
    assert.isFalse(startFollower()(1, 0).applies)
  })
})
