import { assert, it } from "vitest"
import { countingClock, TestEngine } from "./TestEngine.ts"

const shared = new TestEngine()

it.each("io os debug package require module dofile loadfile load print getfenv setfenv newproxy".split(" "))(
  "a script has no %s",
  (name) => {
    for (
      const source of [
        `return ${name}`,
        `return coroutine.wrap(function() return loadstring("return ${name}")() end)()`
      ]
    ) {
      assert.include(shared.evaluate(source), `nonexistent global variable '${name}'`)
    }
  }
)

it("the settings of cjson end with their script", () => {
  assert.equal(shared.evaluate("cjson.encode_number_precision(2) return cjson.encode(1.234)"), "1.2")
  assert.equal(shared.evaluate("return cjson.encode(1.234)"), "1.234")
})

it("bytecode is not loaded", () => {
  const bytecode = String(shared.evaluate("return string.dump(function() return 1 end)"))
  assert.include(shared.evaluate(bytecode), "unexpected symbol")
  assert.include(shared.evaluate("return select(2, loadstring(ARGV[1]))", bytecode), "unexpected symbol")
})

it.each([
  "_G.a = 1",
  "cjson.encode = nil",
  "rawset(redis, 'call', 1)",
  "setmetatable(_G, nil)",
  "getmetatable(_G).__index = {}",
  "getmetatable('').__index.rep = nil",
  "table.insert(string, 1)"
])("a script cannot change what the next one sees by %s", (source) => {
  assert.include(shared.evaluate(source), "Attempt to modify a readonly table")
})

it("an error keeps a script's earlier writes, and its SELECT ends with it", () => {
  assert.include(shared.evaluate("redis.call('set', 'a', 1) redis.call('select', 1) error('late')"), "late")
  assert.equal(shared.call("GET a"), "1")
})

it.each([
  "while true do end",
  "while true do pcall(function() while true do end end) end",
  "coroutine.resume(coroutine.create(function() while true do end end))",
  "while true do redis.pcall('incr', 'a') end",
  "string.find(('a'):rep(100), ('a*'):rep(30) .. 'b')",
  "string.gsub(('a'):rep(50), ('a?'):rep(50) .. 'b', '')",
  "string.rep('', 2^31 - 1)",
  "error(setmetatable({}, {__index = function() while true do end end}).a)"
])("the time limit ends %s, and discards its writes and messages", (endless) => {
  const owner = new TestEngine({ monotonicMs: countingClock(), timeLimitMs: 20 })
  owner.call("SUBSCRIBE c", 2)
  const reply = owner.evaluate(`redis.call('set', 'a', 1) redis.call('publish', 'c', 1) ${endless}`)
  assert.equal(
    reply,
    "-ERR The command ran longer than 20 ms of CPU time (redis.scriptTimeout). Its changes were discarded."
  )
  assert.isUndefined(owner.engine.takeEffects())
  assert.isEmpty(owner.take(2))
  assert.equal(owner.evaluate("return redis.call('exists', 'a')"), 0)
})

it("a pattern of KEYS takes no exponential time, and the time limit ends a quadratic one", () => {
  const owner = new TestEngine({ monotonicMs: countingClock(), timeLimitMs: 20 })
  owner.call(["SET", "a".repeat(100_000), "1"])
  assert.deepEqual(owner.call(["KEYS", `${"a*".repeat(100)}b`]), [])
  assert.include(owner.call(["KEYS", `*${"a".repeat(50_000)}b`]), "ran longer")
})
