import { assert, it } from "vitest"
import type { Input } from "../../src/execution/Inbox.ts"
import { Mailbox } from "../../src/execution/Mailbox.ts"
import type { Batch, Conditions, EarlyAnswers } from "../../src/execution/Runner.ts"
import { largeBytes } from "../../src/protocol/LargeBuffers.ts"

const openBoth = () => {
  const node = new Mailbox()
  return { node, thread: new Mailbox(node.memory) }
}

const inputs: Array<Input> = [[1, Buffer.from("odd")], [2, null], [3, Buffer.from("packet")]]
const usual: Conditions = { diskLimit: null, keepsMessages: true, maxMemory: undefined, time: 1.8e12, voters: 3 }
const answers = { packets: [[1, Buffer.from("a")], [7, Buffer.from("b")]], readers: [[1, null], [7, 2 ** 40]] } as const
const batch: Batch = {
  ...answers,
  effects: Buffer.from("effects"),
  early: { packets: [[2, Buffer.from("early")]], readers: [[2, 0]] },
  holds: [[3, Buffer.from("held")]],
  flushes: ["\u20ac \xff", ""],
  idleMs: Infinity,
  isAskedToResign: true,
  stats: {
    keys: 1,
    usedMemory: 2 ** 40,
    imageBytes: 4,
    clients: 5,
    blockedClients: 6,
    commands: 7,
    hits: 8,
    misses: 9,
    slowCommands: 10,
    refusedWrites: 11,
    expiredKeys: 12,
    evictedKeys: 13,
    bytesPerMs: 14.5,
    roomBytes: Infinity,
    unknownCommands: ["FOO"]
  }
}

it.for<[Conditions, Batch]>([
  [usual, batch],
  [
    { ...usual, diskLimit: { bytes: 0 }, maxMemory: 2 ** 33 },
    { ...batch, effects: undefined, early: undefined, isAskedToResign: false }
  ],
  [{ ...usual, diskLimit: { bytes: Infinity }, maxMemory: Infinity }, batch]
])("a batch and its result arrive unchanged, and once (%#)", ([conditions, result]) => {
  const { node, thread } = openBoth()
  assert.isTrue(node.putCall("runBatch", [inputs, conditions]))
  assert.deepStrictEqual([thread.takeCall(), thread.takeCall()], [["runBatch", [inputs, conditions]], undefined])
  assert.isTrue(thread.putResult(result))
  assert.deepStrictEqual(node.takeResult(), result)
})

it("the replies of a batch outlast the reads that are answered during its commit", () => {
  const { node, thread } = openBoth()
  node.putCall("runBatch", [inputs, usual])
  thread.takeCall()
  thread.putResult(batch)
  const waiting = node.takeResult()
  const reads: EarlyAnswers = { packets: [[1, Buffer.alloc(99, 1)]], readers: [], hasMore: true, needsBatch: false }
  node.putCall("runReads", [inputs, 5])
  assert.deepStrictEqual(thread.takeCall(), ["runReads", [inputs, 5]])
  thread.putResult(reads)
  assert.deepStrictEqual([node.takeResult(), waiting], [reads, batch])
})

it.for<[string, number, number]>([["a large packet", 1, largeBytes], ["many bytes", 5, 30_000], [
  "many packets",
  600,
  1
]])(
  "a call or a result with %s is left to a message",
  ([, length, bytes]) => {
    const { node, thread } = openBoth()
    const packets = Array.from({ length }, () => [1, Buffer.alloc(bytes)] as const)
    assert.deepStrictEqual([node.putCall("runBatch", [packets, usual]), thread.takeCall()], [false, undefined])
    node.putCall("runBatch", [inputs, usual])
    thread.takeCall()
    assert.isFalse(thread.putResult({ ...batch, packets }))
  }
)
