import { assert, describe, it } from "@effect/vitest"
import { TermRuns } from "../../../src/domain/TermRuns.ts"
import { RaftLog } from "../../../src/raft/log/RaftLog.ts"
import { put } from "../Entries.ts"
import { index, term } from "../rules/Logs.ts"

/** A log of 1,000 entries from before the start, of which the store says that a hundred weigh 10,000 bytes. */
const found = () => {
  const terms = new TermRuns([{ term: term(1), first: index(1) }], index(1000))
  const sizes = Array.from({ length: 10 }, (_, i) => ({ index: index((i + 1) * 100), total: (i + 1) * 10_000 }))
  return new RaftLog(terms, sizes)
}

describe("the size of a log", () => {
  it("counts what was there before the start", () => {
    assert.strictEqual(found().lowestWithin(100_000), 0)
    assert.strictEqual(found().lowestWithin(50_000), 500)
    assert.strictEqual(found().lowestWithin(0), 1000)
    const without = new RaftLog(new TermRuns([{ term: term(1), first: index(1) }], index(1000)))
    assert.strictEqual(without.lowestWithin(0), 0, "nothing is known")
  })

  it("counts what comes after it too, and not what is truncated", () => {
    const log = found()
    for (let i = 1001; i <= 1032; i++) log.push(put(1, i))
    assert.strictEqual(log.lowestWithin(50_000), 600)
    log.truncateFrom(index(1001))
    assert.strictEqual(log.lowestWithin(50_000), 500)
    log.truncateFrom(index(801))
    assert.strictEqual(log.lowestWithin(50_000), 300)
    log.dropUpTo(index(300))
    assert.strictEqual(log.lowestWithin(50_000), 300)
    assert.strictEqual(log.lowestWithin(10_000), 700)
  })
})

describe("the size of a log's last entries", () => {
  it("is exact after the window has grown at both ends, and was truncated and shortened", () => {
    const log = found()
    const check = (): void => {
      let bytes = 0
      for (let from = log.last; from >= log.windowFirst; from = index(from - 1)) {
        bytes += log.entryAt(from)!.record.length + 64
        assert.deepStrictEqual([log.endsWithin(from, bytes), log.endsWithin(from, bytes - 1)], [true, false])
      }
      assert.isTrue(log.endsWithin(index(log.last + 1), 0))
      assert.isFalse(log.endsWithin(index(log.windowFirst - 1), Infinity))
    }
    for (let i = 1001; i <= 2000; i++) log.push(put(1, i, "key", i % 7))
    for (let i = 1000; i > 900; i--) log.prepend(put(1, i, "key", i % 5))
    check()
    log.truncateFrom(index(1500))
    log.evict(index(950), 0)
    check()
    log.push(put(2, 1500, "key", 100))
    check()
  })
})
