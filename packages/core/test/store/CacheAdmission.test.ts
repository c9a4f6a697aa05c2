import { assert, describe, it } from "@effect/vitest"
import { CacheAdmission } from "../../src/store/keys/CacheAdmission.ts"

/** Counts the reads of the store until one is admitted to the cache. */
const readsUntilTaken = (admission: CacheAdmission): number => {
  for (let reads = 1;; reads++) if (admission.admit()) return reads
}

/** Admits so many entries, each of which then answers so many reads, until the cache is full. */
const fill = (admission: CacheAdmission, entries: number, answers: number) => {
  for (let i = 0; i < entries; i++) {
    readsUntilTaken(admission)
    admission.noteCached()
    for (let j = 0; j < answers; j++) admission.noteHit()
  }
  admission.noteFull()
}

describe("the share of reads that is cached", () => {
  it("is one in a few", () => {
    const admission = new CacheAdmission()
    for (let i = 0; i < 10; i++) assert.strictEqual(readsUntilTaken(admission), 4)
  })

  it("gets rarer while little of it is read again, and no rarer than one in 256", () => {
    const admission = new CacheAdmission()
    const paces: Array<number> = []
    for (let i = 0; i < 5; i++) {
      fill(admission, 1024, 0)
      readsUntilTaken(admission)
      paces.push(readsUntilTaken(admission))
    }
    assert.deepStrictEqual(paces, [16, 64, 256, 256, 256])
  })

  it("does not get rarer for a few entries, or if each is read again", () => {
    const admission = new CacheAdmission()
    fill(admission, 1023, 0)
    fill(admission, 2000, 1)
    assert.strictEqual(readsUntilTaken(admission), 4)
  })

  it("gets more again as soon as it helps, step by step", () => {
    const admission = new CacheAdmission()
    for (let i = 0; i < 3; i++) fill(admission, 1024, 0)
    const paces: Array<number> = []
    for (let i = 0; i < 5; i++) {
      fill(admission, 1024, 5)
      readsUntilTaken(admission)
      paces.push(readsUntilTaken(admission))
    }
    assert.deepStrictEqual(paces, [64, 16, 4, 4, 4])
  })
})
