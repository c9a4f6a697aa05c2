/** A follower applies in batches, but keeps nobody waiting, and is never more than a heartbeat behind. */
import { assert, describe, it } from "@effect/vitest"
import { keysWith } from "../../../src/domain/KeyInterval.ts"
import type { Revision } from "../../../src/domain/Position.ts"
import { maxDeferredBytes } from "../../../src/raft/rules/Deferral.ts"
import { put } from "../Entries.ts"
import { NodeHarness } from "../NodeHarness.ts"
import { append } from "../PeerMessages.ts"

/** One more entry arrives, with the commit of the one before. Returns the index that is applied once it is durable. */
const receive = (harness: NodeHarness, round = 1, bytes = 1): number => {
  const { log, machine } = harness.node
  const { last } = log
  const entries = [put(1, last + 1, "key", bytes)]
  harness.deliver(append({ from: 2, term: 1, previous: [last === 0 ? 0 : 1, last], entries, committed: last, round }))
  harness.persist()
  return machine.applied
}

const follow = (): NodeHarness => {
  const harness = new NodeHarness({ term: 1 })
  assert.deepStrictEqual([receive(harness), receive(harness), receive(harness)], [0, 0, 0])
  assert.strictEqual(harness.take("AppendReply").at(-1)?.message.index, harness.node.log.last)
  return harness
}

describe("a follower that gets entry after entry", () => {
  it("applies them with the next round of contact, which each heartbeat begins", () => {
    const harness = follow()
    assert.deepStrictEqual([receive(harness, 2), receive(harness, 2)], [3, 3])
  })

  it("applies them when an append only announces a commit", () => {
    const harness = follow().deliver(append({ from: 2, term: 1, previous: [1, 3], committed: 2 }))
    assert.strictEqual(harness.node.machine.applied, 2)
  })

  it("applies them when it loses its leader", () => {
    assert.strictEqual(follow().deliver({ _tag: "ElectionDue" }).node.machine.applied, 2)
  })

  it("applies them once they are large", () => {
    const harness = follow()
    const half = maxDeferredBytes / 2
    assert.deepStrictEqual([receive(harness, 1, half), receive(harness, 1, half)], [0, 4])
  })

  it("applies each at once while a caller waits", () => {
    const harness = follow()
    harness.read()
    assert.deepStrictEqual([receive(harness), receive(harness)], [3, 4])
  })

  it("applies each at once while it has a watch", () => {
    const harness = follow()
    const watch = { interval: keysWith("k"), wanted: () => true, previous: false, isRemote: false }
    harness.assembly.watches.open({ ...watch, since: 1 as Revision })
    assert.deepStrictEqual([receive(harness), receive(harness)], [3, 4])
  })
})
