import { assert, describe, it } from "vitest"
import type { Call, SeenRevision } from "../workloads/Protocol.ts"
import { WatchAudit } from "./WatchAudit.ts"

const set = (revision: number, value = `v${revision}`): SeenRevision => ({
  revision,
  at: 0,
  changes: [{ key: "k", value }]
})

const write = (revision: number, value = `v${revision}`): Call => ({
  client: "1-1",
  node: 1,
  called: 0,
  returned: 1,
  input: { op: "set", key: "k", value, ifRevision: null },
  outcome: { _tag: "Answered", output: { _tag: "Set", revision, created: false, previous: undefined } }
})

const seen = (...nodes: ReadonlyArray<ReadonlyArray<SeenRevision>>): WatchAudit => {
  const watched = new WatchAudit()
  nodes.forEach((revisions, index) => watched.record(`n${index + 1}`, { started: { after: 4, at: 0 }, revisions }))
  return watched
}

describe("the watch audit", () => {
  it("passes if every watcher saw every write", () => {
    const watched = seen([set(5), set(6)], [set(5), set(6)])
    assert.deepStrictEqual(watched.check([write(3), write(5), write(6)]), [])
    assert.strictEqual(watched.revisions, 2)
  })

  it("finds a gap and a repeated revision", () => {
    assert.deepStrictEqual(seen([set(5), set(7)]).check([]), ["the watcher of n1 saw revision 7 after 5"])
    assert.deepStrictEqual(seen([set(5), set(5)]).check([]), ["the watcher of n1 saw revision 5 after 5"])
  })

  it("lets a watcher skip only revisions that are old enough to be compacted", () => {
    const skipAfter = (seconds: number) => {
      const watched = seen([set(5), set(6), set(7)], [set(5)])
      watched.record("n2", { started: { after: 6, at: seconds * 1e6 }, revisions: [set(7)] })
      return watched.check([write(6)])
    }
    assert.deepStrictEqual(skipAfter(61), [])
    assert.deepStrictEqual(skipAfter(5), ["revision 6 was compacted on n2, 5.0 s after it was first seen"])
  })

  it("finds a difference between nodes", () => {
    assert.lengthOf(seen([set(5)], [set(5, "other")]).check([]), 1)
  })

  it("handles more revisions than a call can have arguments", () => {
    const revisions = Array.from({ length: 200_000 }, (_, i) => set(5 + i))
    assert.deepStrictEqual(seen(revisions).check([write(5), write(200_004)]), [])
  })

  it("continues after it was cleared", () => {
    const watched = seen([set(5)])
    watched.clear()
    watched.record("n1", { revisions: [set(7)] })
    assert.deepStrictEqual(watched.check([]), ["the watcher of n1 saw revision 7 after 5"])
    assert.lengthOf(watched.check([write(6)]), 2)
  })

  it("finds an acknowledged write that no watcher saw", () => {
    assert.lengthOf(seen([set(5, "other")]).check([write(5)]), 1)
    assert.lengthOf(seen([set(5)]).check([write(6)]), 1)
  })

  it("finds a key that expired before its holder had to give up", () => {
    const expiry = (revision: number, at: number): SeenRevision => ({
      revision,
      at,
      changes: [{ key: "held/1/1", value: null, expired: true }]
    })
    const watched = seen([expiry(5, 7000)], [expiry(5, 2000)])
    watched.leases.hold({ key: "held/1/1", until: 2000 })
    assert.deepStrictEqual(watched.leases.check(), [])
    assert.strictEqual(watched.leases.revisions, 1)
    watched.leases.hold({ key: "held/1/1", until: 4500 })
    assert.deepStrictEqual(watched.leases.check(), ["held/1/1 expired 2.5 ms before its holder had to give up"])
  })
})
