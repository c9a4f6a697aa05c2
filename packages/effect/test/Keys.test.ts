import { isKey } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { escape, hash, segment, sortable, unescape } from "../src/internal/Keys.ts"

const long = "é".repeat(600)
const names = ["", "a", "a/b", "a%2Fb", "a%252Fb", "%", "\ud800", "\ud801", "\ufffd", long, `${long}.`, hash(long)]

describe("segments of keys", () => {
  it("differ for different names, and fit into a key", () => {
    const segments = names.map(segment)
    assert.strictEqual(new Set(segments).size, names.length)
    for (const one of segments) assert.isTrue(isKey(`prefix/${one}/${one}/${one}`) && !one.includes("/"), one)
  })

  it("give an escaped name back", () => assert.deepStrictEqual(names.map(escape).map(unescape), names))

  it("sort like the times that they stand for", () => {
    const sorted = [-1, 0.5, 9, 10, 1e12, Infinity].map(sortable)
    assert.deepStrictEqual([...new Set(sorted)].toSorted(), sorted)
    for (const one of sorted) assert.match(one, /^\d{16}$/)
  })
})
