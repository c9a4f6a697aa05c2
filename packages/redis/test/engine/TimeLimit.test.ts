/** What the limit of a request's time counts. The clocks advance when they are read. */
import { assert, it } from "vitest"
import { countingClock, TestEngine } from "./TestEngine.ts"

/** Each command of a script takes a millisecond. */
const begin = (): TestEngine => new TestEngine({ monotonicMs: countingClock(), timeLimitMs: 100 })

it.each([
  ["SET k# 1", "'del', 'k' .. i"],
  ["SET k# 1", "'unlink', 'k' .. i"],
  ["HSET k # 1", "'hdel', 'k', i"],
  ["SADD k #", "'spop', 'k'"],
  ["ZADD k # #", "'zremrangebyrank', 'k', 0, 0"],
  ["RPUSH k #", "'rpop', 'k'"],
  ["XADD k #-0 a b", "'xdel', 'k', i .. '-0'"]
])("a script that undoes %s by %s may take longer than the limit", (add, remove) => {
  const owner = begin()
  for (let i = 1; i <= 500; i++) owner.call(add.replaceAll("#", String(i)))
  assert.equal(owner.evaluate(`for i = 1, 500 do redis.call(${remove}) end return 1`), 1)
})

it("so may a transaction", () => {
  const owner = begin()
  for (let i = 0; i < 500; i++) owner.call("RPUSH k a")
  assert.lengthOf(owner.callAll(`MULTI; ${"RPOP k;".repeat(500)} EXEC`).at(-1) as Array<unknown>, 500)
})

it.each([
  "redis.call('get', 'a')",
  "redis.call('set', 'a', i)",
  "redis.call('del', 'a')",
  "redis.call('hset', 'h', 'f', i) redis.call('zadd', 'z', i, 'm')"
])("the limit ends a script that goes on with %s after its last deletion", (step) => {
  const owner = begin()
  owner.call("SET a 1")
  const reply = owner.evaluate(`redis.call('del', 'a') for i = 1, 500 do ${step} end`)
  assert.include(reply, "ran longer than 100 ms of CPU time (redis.scriptTimeout)")
  assert.equal(owner.call("GET a"), "1")
})

it("a script that deletes for ever ends after twelve times the limit", () => {
  const reply = begin().evaluate("for i = 1, 1000 do redis.call('set', 'a', 1) redis.call('del', 'a') end")
  assert.include(reply, "ran longer than 1200 ms")
})

it("the time in which the thread does not run is not counted", () => {
  let wallMs = 0
  const owner = new TestEngine({ monotonicMs: () => wallMs += 100, cpuMs: () => wallMs / 1000, timeLimitMs: 100 })
  assert.equal(owner.evaluate("for i = 1, 900 do redis.call('ping') end return 1"), 1)
  assert.include(owner.evaluate("for i = 1, 1100 do redis.call('ping') end"), "ran longer")
})
