/** Reads that take several turns. */
import { assert, describe, it } from "@effect/vitest"
import { Exit } from "effect"
import type { Key } from "../../src/domain/Entry.ts"
import { ownFeatures } from "../../src/domain/Features.ts"
import { manyLook, pageLook } from "../../src/service/LongReads.ts"
import { configure, put } from "../raft/Entries.ts"
import { NodeHarness } from "../raft/NodeHarness.ts"

const page = {
  scan: { from: null, to: null, prefix: "k", reverse: false, keysOnly: true },
  after: null,
  limit: 1,
  count: true
}

describe("a count without a readable past", () => {
  it("takes several turns, and begins again if something changes meanwhile", () => {
    const { assembly, node } = new NodeHarness({ turnWork: 64 * 1024 })
    const keys = 5000
    for (let i = 1; i <= keys; i++) node.machine.apply(put(1, i))
    assert.isFalse(node.machine.hasPast)
    const look = pageLook(assembly, page, null)
    assert.isNull(look("stale"))
    node.machine.apply(put(1, keys + 1))
    let calls = 1
    let exit = look("stale")
    for (; exit === null; exit = look("stale")) calls++
    assert.isAbove(calls, 1)
    assert.deepInclude(Exit.isSuccess(exit) ? exit.value : {}, { count: keys + 1, revision: keys + 1 })
  })
})

/** A node that keeps the past, with keys whose values are in memory and each take a read's share of a turn. */
const withLargeValues = () => {
  const { assembly, node } = new NodeHarness({ turnWork: 64 * 1024 })
  const { machine } = node
  machine.apply(configure(1, 1, { ...node.membership, features: ownFeatures }))
  const keys = ["a", "b", "c", "d"] as Array<Key>
  const setAll = () => keys.forEach((key) => machine.apply(put(1, machine.applied + 1, key, 16 * 1024)))
  setAll()
  return { assembly, keys, setAll, revision: machine.revision }
}

describe("a read of several keys", () => {
  // fails-with: many-of-several-revisions
  it("keeps the revision of its first turn while all of them change", () => {
    const { assembly, keys, revision, setAll } = withLargeValues()
    const look = manyLook(assembly, keys, null)
    assert.isNull(look("stale"))
    setAll()
    let exit = look("stale")
    while (exit === null) exit = look("stale")
    assert.deepStrictEqual(
      Exit.map(exit, (read) => [read.revision, read.entries.map((entry) => entry?.version)]),
      Exit.succeed([revision, [1, 1, 1, 1]])
    )
  })

  // fails-with: cached-values-cost-nothing
  it("takes a turn for each large value, of the present and of the past", () => {
    const { assembly, keys, revision, setAll } = withLargeValues()
    setAll()
    for (const at of [null, revision]) {
      const look = manyLook(assembly, keys, at)
      assert.deepStrictEqual(keys.map(() => look("stale") !== null), [false, false, false, true])
    }
  })
})
