/** The cost of counts, in the work that a node notes. */
import { assert, describe, it } from "@effect/vitest"
import { Exit } from "effect"
import { ownFeatures } from "../../src/domain/Features.ts"
import type { Revision } from "../../src/domain/Position.ts"
import { pageLook } from "../../src/service/LongReads.ts"
import { keptCounts } from "../../src/store/keys/RecentCounts.ts"
import { configure, put } from "../raft/Entries.ts"
import { NodeHarness } from "../raft/NodeHarness.ts"

const keys = 2000
const limit = 20
const name = (i: number): string => `k${2000 + i}`

const filled = () => {
  const { assembly, node } = new NodeHarness({ turnWork: 256 * 1024 })
  const { machine } = node
  machine.apply(configure(1, 1, { ...node.membership, features: ownFeatures }))
  const set = (key: string) => machine.apply(put(1, machine.applied + 1, key))
  for (let i = 0; i < keys; i++) set(name(i))
  machine.order(Number.POSITIVE_INFINITY)
  const { revision } = machine
  /** Reads the page that begins with key number `first`, and returns its count and cost. */
  const read = (first: number, owner?: object, at: Revision = revision) => {
    const scan = { from: `${name(first - 1)}\0`, to: "l", prefix: null, reverse: false, keysOnly: true }
    const look = pageLook(assembly, { scan, after: null, limit, count: true }, at, owner)
    const before = machine.work
    for (let turns = 1;; turns++) {
      const exit = look("stale")
      if (exit !== null) return { count: Exit.isSuccess(exit) && exit.value.count, work: machine.work - before, turns }
    }
  }
  return { read, revision, set }
}

describe("paging with counts", () => {
  it.each([1, 3])("counts the range once on a node that serves one page in %i, while keys are added", (every) => {
    const { read, set } = filled()
    const first = read(0)
    assert.isAbove(first.turns, 10)
    let work = 0
    for (let start = every * limit; start < keys; start += every * limit) {
      set(`${name(start + 30)}+`)
      const page = read(start)
      assert.strictEqual(page.count, keys - start)
      work += page.work
    }
    assert.isBelow(work, 2 * first.work)
  })

  it("does not count a long gap for a short range", () => {
    const { read } = filled()
    const first = read(0)
    const late = read(keys - 2 * limit)
    assert.strictEqual(late.count, 2 * limit)
    assert.isBelow(late.work, first.work / 10)
  })

  // fails-with: shares-known-counts
  it("gives no credential a gain from the counts of another", () => {
    const { read } = filled()
    const [ann, bob] = [{}, {}]
    const first = read(0, ann)
    assert.deepStrictEqual([read(0, bob), read(0)], [first, first])
    assert.strictEqual(read(0, ann).turns, 1)
  })

  it("forgets the oldest counts", () => {
    const { read, revision } = filled()
    const first = read(0)
    for (let i = 1; i <= keptCounts / 2; i++) read(keys - 10 * limit, undefined, revision - i as Revision)
    assert.deepStrictEqual(read(0), first)
  })
})
