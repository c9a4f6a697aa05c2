import { assert, describe, it } from "@effect/vitest"
import { Shutdown } from "../../src/DistKvError.ts"
import { settleAll } from "../../src/node/Lifecycle.ts"
import type { NodeMessage } from "../../src/raft/roles/NodeMessage.ts"
import { NodeHarness } from "../raft/NodeHarness.ts"
import { accepted, addLearner, append } from "../raft/PeerMessages.ts"
import { index } from "../raft/rules/Logs.ts"

const tags = (ends: ReadonlyArray<{ readonly _tag: string; readonly error?: { readonly _tag: string } }>) =>
  ends.map((end) => end.error?._tag ?? end._tag)

/** The program fails while a role handles this message. */
const failOn = ({ node }: NodeHarness, message: NodeMessage): void => {
  const step = () => {
    throw new Error("the program failed")
  }
  assert.throws(() => node.turn.run({ step, endTurn: () => {} }, [message]), "the program failed")
}

describe("a node that stops", () => {
  it("answers what no role has read, and what was carried over or left in the middle of a batch", () => {
    const harness = new NodeHarness()
    const [unread, unreadEnds] = harness.write("a")
    const [carried, carriedEnds] = harness.write("b")
    const [left, leftEnds] = harness.write("c")
    const [change, changeEnds] = harness.order(addLearner(4))
    const { turn } = harness.node
    turn.run({ step: () => turn.become("Follower", { redelivers: true }), endTurn: () => {} }, [carried])
    failOn(harness, left)
    settleAll(harness.assembly, [unread, change], new Shutdown())
    for (const ends of [unreadEnds, carriedEnds, leftEnds, changeEnds]) assert.deepStrictEqual(tags(ends), ["Shutdown"])
    assert.deepStrictEqual([harness.node.writes.count, harness.node.writes.bytes], [0, 0])
  })

  it("says no only of what can be in no log, and answers nobody twice", () => {
    const harness = new NodeHarness().lead([2])
    const [message, logged] = harness.write("a")
    harness.deliver(message)
    failOn(harness, message)
    const read = harness.read()
    settleAll(harness.assembly, [], new Shutdown())
    assert.deepStrictEqual([tags(logged), read.length], [["OutcomeUnknown"], 1])
    harness.deliver(accepted({ from: 2, term: 2, index: 2 })).persist()
    assert.deepStrictEqual([logged.length, read.length], [1, 1])
  })

  it("does not know what became of what it has passed on", () => {
    const harness = new NodeHarness({ sessionless: true }).deliver(
      append({ from: 2, term: 1, previous: [0, 0] })
    )
    const write = harness.propose("a")
    const change = harness.administer(addLearner(4))
    settleAll(harness.assembly, [], new Shutdown())
    assert.deepStrictEqual([...tags(write), ...tags(change)], ["OutcomeUnknown", "OutcomeUnknown"])
    assert.strictEqual(harness.node.log.last, index(0))
  })
})
