/** Packed values, beyond what the random requests beside `redis-server` reach. */
import { assert, it } from "vitest"
import { OpenValues } from "../../src/keyspace/OpenValues.ts"
import { Stream } from "../../src/keyspace/Stream.ts"
import type { StreamEntry } from "../../src/keyspace/StreamBlock.ts"
import { largestBudget } from "../../src/protocol/MemoryBudget.ts"
import { dataTemplates, RandomRequests, sizeTemplates } from "../comparison/RandomRequests.ts"
import { createRandom, TestEngine } from "./TestEngine.ts"

const names = (length: number): Array<string> => Array.from({ length }, (_, i) => `n${i}`)

it("no reply, cursor or estimate tells whether values are packed (I193)", () => {
  const random = new RandomRequests(createRandom(3))
  const [packing, unpacked] = [new TestEngine({ mostOpenValues: 0 }), new TestEngine({ mostOpenValues: Infinity })]
  const scans = ["!HSCAN hash 0|numbered", "!SSCAN set 0|numbered", "!ZSCAN zset 0|numbered", "!MEMORY USAGE key"]
  for (let i = 0; i < 3000; i++) {
    for (const request of random.draw(random.pick([dataTemplates, dataTemplates, sizeTemplates, scans]))) {
      assert.deepEqual(packing.call(request), unpacked.call(request), request.join(" ").slice(0, 200))
    }
  }
  assert.equal(packing.describe(), unpacked.describe())
})

it("a command on more keys than can stay unpacked reads them all", () => {
  const owner = new TestEngine()
  for (const name of names(1500)) owner.call(["SADD", name, name, "all"])
  assert.equal(owner.call(["SUNIONSTORE", "n0", ...names(1500)]), 1501)
  assert.deepEqual(owner.call(["SINTER", ...names(1500)]), ["all"])
})

it("a renamed value that was packed meanwhile is taken back whole", () => {
  const owner = new TestEngine({ mostOpenValues: 0, budget: { ...largestBudget, changeBytes: 50_000 } })
  owner.call(["SADD", "a", ...names(130)])
  const before = owner.describe()
  const reply = owner.callAll("MULTI; RENAME a b; SREM b n1 n2 n3; PING; SREM b n4; SETRANGE c 50000 a; EXEC").at(-1)
  assert.include(reply, "changes too much")
  assert.equal(owner.describe(), before)
})

it("a stream agrees with an array through removals and their undoing, wherever its blocks end", () => {
  const random = createRandom(4)
  const below = (bound: number): number => Math.floor(random() * bound)
  const build = (entries: ReadonlyArray<StreamEntry>): Stream => {
    const built = new Stream(new OpenValues(1))
    for (const entry of entries) built.append(entry)
    return built
  }
  const totals = (
    { contentBytes, fieldCount, sharedBytes, size }: Stream
  ) => [size, fieldCount, contentBytes, sharedBytes]
  const stream = build([])
  const model: Array<StreamEntry> = []
  for (let round = 0, id = 0n; round < 300; round++) {
    for (let i = below(40); i > 0; i--) {
      id += [1n, 1n << 33n, 1n << 64n, 1n << 100n][below(4)]!
      model.push({ id, fields: [`name${below(2)}`, "v".repeat(below(50) === 0 ? 5000 : below(5))] })
      stream.append(model.at(-1)!)
    }
    const index = below(model.length) * below(2)
    const count = Math.min(below(round % 20 === 0 ? 200 : 10), model.length - index)
    const removed = stream.remove(index, count)
    if (round % 3 === 0) stream.restore(index, removed)
    else model.splice(index, count)
    const at = below(model.length)
    assert.deepEqual([stream.at(at), stream.countBelow(model[at]?.id ?? 0n)], [model[at], at])
    assert.deepEqual(stream.slice(at, at + 70), model.slice(at, at + 70))
    if (round % 10 === 0) assert.deepEqual(totals(stream), totals(build(model)))
  }
  assert.deepEqual(stream.slice(), model)
  assert.isAbove(model.length, 1000)
})
