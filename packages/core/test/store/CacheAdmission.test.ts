import { assert, describe, it } from "@effect/vitest"
import { CacheAdmission } from "../../src/store/keys/CacheAdmission.ts"

/** Counts the reads of the store until one is admitted to the cache. */
const readsUntilTaken = (habit: CacheAdmission): number => {
  for (let reads = 1;; reads++) if (habit.takes()) return reads
}

/** Admits so many entries, each of which then answers so many reads, until the cache is full. */
const fill = (habit: CacheAdmission, entries: number, answers: number) => {
  for (let i = 0; i < entries; i++) {
    readsUntilTaken(habit)
    habit.remembered()
    for (let j = 0; j < answers; j++) habit.answered()
  }
  habit.forgets()
}

describe("what of the reads is remembered", () => {
  it("is one in a few", () => {
    const habit = new CacheAdmission()
    for (let i = 0; i < 10; i++) assert.strictEqual(readsUntilTaken(habit), 4)
  })

  it("gets rarer while little of it is read again, and no rarer than one in 256", () => {
    const habit = new CacheAdmission()
    const paces: Array<number> = []
    for (let i = 0; i < 5; i++) {
      fill(habit, 1024, 0)
      readsUntilTaken(habit)
      paces.push(readsUntilTaken(habit))
    }
    assert.deepStrictEqual(paces, [16, 64, 256, 256, 256])
  })

  it("does not get rarer for a few entries, or if each is read again", () => {
    const habit = new CacheAdmission()
    fill(habit, 1023, 0)
    fill(habit, 2000, 1)
    assert.strictEqual(readsUntilTaken(habit), 4)
  })

  it("gets more again as soon as it helps, step by step", () => {
    const habit = new CacheAdmission()
    for (let i = 0; i < 3; i++) fill(habit, 1024, 0)
    const paces: Array<number> = []
    for (let i = 0; i < 5; i++) {
      fill(habit, 1024, 5)
      readsUntilTaken(habit)
      paces.push(readsUntilTaken(habit))
    }
    assert.deepStrictEqual(paces, [64, 16, 4, 4, 4])
  })
})
