/** Stale reads see what a follower has applied, so it applies an entry as soon as it learns of the commit. */
import { assert, describe, it } from "@effect/vitest"
import { put } from "../Entries.ts"
import { NodeHarness } from "../NodeHarness.ts"
import { append } from "../PeerMessages.ts"

/** One more entry arrives, with the commit of the one before. Returns the index that is applied then. */
const receive = (harness: NodeHarness): number => {
  const { log: { last }, machine } = harness.node
  const entries = [put(1, last + 1, "key", 1)]
  harness.deliver(append({ from: 2, term: 1, previous: [Math.min(last, 1), last], entries, committed: last, round: 1 }))
  harness.persist()
  return machine.applied
}

describe("a follower that gets entry after entry", () => {
  it("applies each commit at once, although no caller or watch waits and no heartbeat has come", () => {
    const harness = new NodeHarness({ term: 1 })
    assert.deepStrictEqual(Array.from({ length: 4 }, () => receive(harness)), [0, 1, 2, 3])
  })
})
