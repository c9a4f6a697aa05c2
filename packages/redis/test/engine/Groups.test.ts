/** What the comparison with Redis cannot show of consumer groups: memory, undo, images and time. */
import { assert, it } from "vitest"
import { MiB } from "../../src/protocol/Limits.ts"
import { countingClock, createRandom, readSlices, restore, simplify, TestEngine } from "./TestEngine.ts"

const begin = (engine: TestEngine = new TestEngine()): TestEngine => {
  engine.callAll("XADD s 1 a b; XADD s 2 a b; XADD s 3 a b; XGROUP CREATE s g 0")
  engine.call("XREADGROUP GROUP g ann COUNT 2 STREAMS s >")
  return engine
}

it("groups, consumers and pending entries count toward the memory until they go", () => {
  const engine = new TestEngine()
  const readUsed = (request: string): number => (engine.call(request), engine.engine.keyBytes)
  const steps = [
    "XADD s 1 a b",
    "XGROUP CREATE s g 0",
    "XGROUP CREATECONSUMER s g ann",
    "XREADGROUP GROUP g ann STREAMS s >"
  ]
  const growing = steps.map(readUsed)
  assert.isTrue(growing.every((bytes, i) => bytes > (growing[i - 1] ?? 0)))
  const shrinking = ["XACK s g 1", "XGROUP DELCONSUMER s g ann", "XGROUP DESTROY s g"].map(readUsed)
  assert.deepEqual(shrinking, growing.slice(0, -1).reverse())
})

it("a full stream can be drained, but entries that nobody acknowledges cannot outgrow the memory", () => {
  const engine = new TestEngine({ maxMemory: MiB })
  engine.call("XGROUP CREATE s g 0 MKSTREAM")
  while (!String(engine.call("XADD s * a b")).startsWith("-OOM"));
  const read = () => engine.call("XREADGROUP GROUP g ann COUNT 500 STREAMS s >")
  let reply
  while (Array.isArray(reply = read()));
  assert.match(String(reply), /^-OOM .*acknowledge the pending entries/)
  assert.closeTo(engine.engine.keyBytes, 2 * MiB, MiB / 8)
  assert.match(String(engine.call("XREADGROUP GROUP g bob STREAMS s >")), /^-OOM/)
  const acknowledgeAll = `for _, one in ipairs(redis.call('xpending', 's', 'g', '-', '+', 100000)) do
    redis.call('xack', 's', 'g', one[1]) end`
  do engine.evaluate(acknowledgeAll)
  while (Array.isArray(reply = read()))
  assert.deepEqual(reply, { kind: "nullArray" })
})

it.for([
  "XGROUP CREATE s h 0",
  "XGROUP SETID s g 0",
  "XGROUP DESTROY s g",
  "XGROUP DELCONSUMER s g ann",
  "XREADGROUP GROUP g bob STREAMS s >",
  "XREADGROUP GROUP g ann STREAMS s 0",
  "XAUTOCLAIM s g bob 0 -",
  "XACK s g 1 2"
])("%s is taken back when its script exceeds a limit", (request) => {
  const engine = begin(new TestEngine({ timeLimitMs: 100, monotonicMs: countingClock() }))
  const before = engine.describe()
  engine.now += 1000
  const reply = engine.evaluate("redis.call(unpack(ARGV)) while true do end", ...request.split(" "))
  assert.match(String(reply), /discarded/)
  assert.equal(engine.describe(), before)
  engine.call(request)
  assert.notEqual(engine.describe(), before)
})

it("an image has the groups as they were at its start", () => {
  const engine = begin()
  const before = engine.describe()
  const image = engine.engine.startImage()
  engine.now += 1000
  engine.callAll("XACK s g 1; XREADGROUP GROUP g ann STREAMS s >; XCLAIM s g bob 0 2; XGROUP CREATE s h 0")
  assert.equal(restore(...readSlices(image, 10)).describe(), before)
})

it("another owner knows for how long an entry has been pending, and who has got it how often", () => {
  const next = restore(begin().engine.takeEffects())
  next.now += 5000
  assert.deepEqual(next.call("XAUTOCLAIM s g bob 5001 - JUSTID"), ["0-0", [], []])
  assert.deepEqual(next.call("XPENDING s g - + 1"), [["1-0", "ann", 5000, 1]])
  assert.deepEqual(next.call("XAUTOCLAIM s g bob 5000 - COUNT 1"), ["2-0", [["1-0", ["a", "b"]]], []])
  assert.deepEqual(next.call("XPENDING s g - + 1"), [["1-0", "bob", 0, 2]])
})

it("a waiting consumer is told when its stream expires", () => {
  const engine = new TestEngine()
  engine.callAll("XGROUP CREATE s g $ MKSTREAM; PEXPIRE s 100")
  assert.isUndefined(engine.call("XREADGROUP GROUP g ann BLOCK 0 STREAMS s >", 2))
  engine.engine.tick(engine.now + 1000)
  assert.deepEqual(engine.take(2).map(simplify), ["-UNBLOCKED the stream key no longer exists"])
})

it.for([false, true])("a group's lag is what it has left to read, and only XDEL can make it unknown: %s", (deletes) => {
  const [engine, random] = [begin(), createRandom(7)]
  const pick = (count: number): number => Math.floor(random() * count)
  for (let id = 4; id < 1000; id++) {
    const requests = [
      ...Array.from({ length: 6 }, () => `XADD s MAXLEN 6 ${id} a b`),
      `XREADGROUP GROUP g ann COUNT ${1 + pick(7)} NOACK STREAMS s >`,
      `XTRIM s MINID ${Math.max(id - pick(9), 0)}`,
      ...deletes ? [`XDEL s ${id - pick(4)}`] : []
    ]
    engine.call(requests[pick(requests.length)]!)
    const [group] = engine.call("XINFO GROUPS s") as [Array<string | number | null>]
    const [lag, lastId] = ["lag", "last-delivered-id"].map((name) => group[group.indexOf(name) + 1])
    const { length: left } = engine.call(`XRANGE s (${lastId} +`) as Array<unknown>
    assert.oneOf(lag, deletes ? [left, null] : [left])
  }
})

it("a group's lag is unknown before a deleted entry, as with Redis", () => {
  const engine = begin()
  for (const id of [4, 5]) engine.call(`XADD s ${id} a b`)
  engine.call("XREADGROUP GROUP g ann COUNT 1 STREAMS s >")
  engine.call("XDEL s 5")
  const [group] = engine.call("XINFO GROUPS s") as [Array<string | number | null>]
  assert.isNull(group[group.indexOf("lag") + 1])
})
