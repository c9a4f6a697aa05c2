/** The limits of commands and scripts in a small container. */
import { assert, it, onTestFinished, vi } from "vitest"
import { MiB } from "../../src/protocol/Limits.ts"
import { largestBudget, type MemoryBudget } from "../../src/protocol/MemoryBudget.ts"
import { TimeLimit } from "../../src/protocol/TimeLimit.ts"
import { LuaInstance } from "../../src/scripting/LuaInstance.ts"
import { findLuaLimits } from "../../src/scripting/LuaLimits.ts"
import { TestEngine } from "./TestEngine.ts"

const budget: MemoryBudget = {
  ...largestBudget,
  request: { arguments: 1024, argumentBytes: 2 * MiB, bytes: 3 * MiB },
  replyBytes: 4 * MiB,
  luaBytes: 30 * MiB,
  nameBytes: 4 * MiB
}

const large = "local s = ('a'):rep(1024):rep(1024)"
const greedy = `${large} while true do s = s .. s end`

it.each([
  ["needs more than 30 MiB of memory", greedy],
  ["string of more than 2 MiB", `${large} return cjson.encode({s, s, s}) and 1`],
  ["arguments of the command are too large: the limit is 3 MiB", `${large} redis.call('exists', s, s, s, s)`],
  ["reply is too large: the limit is 4 MiB", `${large} return {s, s, s, s, s}`],
  ["publishes too much: the limit is 4 MiB", `${large} for i = 1, 5 do redis.call('publish', 'c', s) end`]
])("a script fails with: %s", (problem, source) => {
  const owner = new TestEngine({ budget })
  owner.call("SUBSCRIBE c", 2)
  assert.include(owner.evaluate(source), problem)
})

it("replies, transactions and subscriptions name their limits", () => {
  const owner = new TestEngine({ budget })
  const value = "v".repeat(MiB)
  for (let i = 0; i < 5; i++) owner.call(["RPUSH", "list", value])
  assert.include(owner.call("LRANGE list 0 -1"), "the limit is 4 MiB")
  assert.include(owner.callAll(`MULTI; ${"LINDEX list 0;".repeat(5)} EXEC`).at(-1), "the limit is 4 MiB")
  assert.include(owner.call(["SUBSCRIBE", value]), "this connection would exceed 1 MiB")
  const subscribed = [2, 3, 4, 5, 6].map((client) => owner.call(["SUBSCRIBE", value.slice(1000)], client))
  assert.include(subscribed.at(-1), "all connections would exceed 4 MiB")
  owner.call("MULTI")
  assert.include([1, 2, 3].map(() => owner.call(["ECHO", value])).at(-1), "of 3 MiB at most")
})

it("a script can keep more than half of Lua's memory in use while it makes garbage", () => {
  const source = `local s, kept = ("a"):rep(1000), {}
    for i = 1, 17000 do kept[i] = s .. i end
    for i = 1, 30000 do local garbage = i .. s end
    return #kept`
  const owner = new TestEngine({ budget })
  assert.deepStrictEqual([owner.evaluate(source), owner.evaluate(source)], [17_000, 17_000])
})

it("a series of greedy scripts uses one memory, which is given up later", () => {
  const reset = vi.spyOn(LuaInstance.prototype, "reset")
  onTestFinished(() => reset.mockRestore())
  const owner = new TestEngine({ budget })
  const countMemories = (): number => new Set(reset.mock.contexts).size
  for (let i = 0; i < 3; i++) {
    assert.include(owner.evaluate(`local t = {} ${large} for i = 1, 99 do t[i] = s .. i end`), "needs more than")
    assert.equal(owner.evaluate("return cjson.encode({redis.call('incr', 'a')})"), `[${i + 1}]`)
  }
  assert.equal(countMemories(), 1)
  owner.now += 10_000
  assert.deepStrictEqual([owner.evaluate("return 1"), countMemories()], [1, 2])
})

it("outside of a small container, Lua's memory grows with that of the keys", () => {
  const find = (one: MemoryBudget, maxMemory: number): number =>
    findLuaLimits(new TimeLimit(1, () => 0), one, maxMemory * MiB).memoryBytes / MiB
  assert.deepStrictEqual([256, 1024, 8192].map((size) => find(largestBudget, size)), [256, 512, 1024])
  assert.equal(find(budget, 1024), 30)
})
