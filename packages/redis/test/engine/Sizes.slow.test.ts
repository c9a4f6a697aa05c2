/** Small requests that ask for more memory than there is. */
import { assert, it } from "vitest"
import { MiB } from "../../src/protocol/Limits.ts"
import { restore, TestEngine } from "./TestEngine.ts"

const large = "local s = ('a'):rep(1024) for i = 1, 13 do s = s .. s end"

it.each([
  ["256 MiB of memory", "pcall(function() while true do s = s .. s end end)"],
  ["stack of Lua", "string.find(s, ('a?'):rep(1e6))"],
  ["changes too much", "for i = 1, 100 do redis.pcall('setrange', i, 6e7, 'a') end"],
  ["publishes too much", "for i = 1, 100 do redis.call('publish', 'c', s) end"],
  ["reply is too large", "for i = 1, 40 do s = {s, s} end return s"],
  ["string of more than", "for i = 1, 15 do s = {s, s} end cmsgpack.pack(s)"]
])("a script fails with: %s", (problem, source) => {
  const owner = new TestEngine()
  owner.call("SUBSCRIBE c", 2)
  assert.include(owner.evaluate(`redis.call('set', 'a', 1) ${large} ${source}`), problem)
  assert.equal(owner.evaluate("return redis.call('dbsize')"), 0)
})

it("long texts are escaped in pieces, cut or refused", () => {
  const owner = new TestEngine()
  assert.equal(owner.evaluate("local s = ('a/'):rep(1e5) return cjson.decode(cjson.encode(s)) == s"), 1)
  assert.lengthOf(String(owner.evaluate(`${large} return {ok = s}`)), 1 + 64 * 1024)
  assert.include(owner.evaluate(`${large} return s:format()`), "longer than 1 MiB")
})

it("commands refuse to make huge values and replies", () => {
  const owner = new TestEngine()
  owner.callAll("SETRANGE s 9000000 a; SADD set a")
  assert.include(owner.call("SETBIT s 4000000000 1"), "exceeds maximum allowed size")
  assert.include(owner.call("SRANDMEMBER set -9000000000"), "out of range")
  assert.include(owner.call("LCS s s"), "Insufficient memory")
  assert.include(owner.call(`MGET${" s".repeat(10_000)}`), "reply is too large")
  assert.include(owner.callAll(`MULTI; DEL set; ${"GET s;".repeat(1000)} EXEC`).at(-1), "reply is too large")
  assert.equal(owner.call("EXISTS set"), 1)
})

it("a transaction and the loaded scripts are bounded", () => {
  const owner = new TestEngine()
  const value = "a".repeat(MiB)
  for (let i = 0; i < 20; i++) assert.equal(owner.evaluate(`return ${i} --${value}`), i)
  assert.isBelow(restore(owner.engine.takeEffects()).engine.stats().usedMemory, 17 * MiB)
  owner.call("MULTI")
  assert.include(Array.from({ length: 128 }, () => owner.call(["SET", "a", value])).at(-1), "too large")
  assert.include(owner.call("EXEC"), "EXECABORT")
})
