/** Where Redis' Lua differs from a plain Lua 5.1 with 32 bits. The expected values are those of Redis 7.0. */
import { assert, it } from "vitest"
import { patchFunctions } from "../../src/scripting/LuaPatches.ts"
import { TestEngine } from "./TestEngine.ts"

const shared = new TestEngine()

it("strings that differ in one place take as much work wherever that is", () => {
  let clockReads = 0
  const monotonicMs = (): number => {
    clockReads++
    return 0
  }
  const owner = new TestEngine({ monotonicMs })
  // The clock is read after each 100,000 rounds of Lua's loops.
  const countWork = (place: number): number => {
    const before = clockReads
    const source = `local a, b, t = ("a"):rep(${place}), ("b"):rep(${400 - place}), {}
      for i = 1000, 3999 do t[i] = a .. i .. b end return 1`
    assert.equal(owner.evaluate(source), 1)
    return clockReads - before
  }
  const counts = [0, 45, 123, 200, 391, 400].map(countWork)
  assert.isBelow(Math.max(...counts), 2 * Math.min(...counts))
})

it.each<[string, unknown]>([
  ["math.randomseed(1767225600000) return {math.random(1e6), math.random(-9, 9), math.random(1e10)}", [
    100_661,
    -9,
    142_620_105
  ]],
  ["return {('abc'):sub(2, 2^31), ('abc'):sub(-2^32 + 2), ('abc'):sub(2^32 + 1)}", ["bc", "abc", ""]],
  ["return {('abc'):byte(2, 2^53)}", [98, 99]],
  ["return {('abc'):match('.*', 2^32 + 1), ('abc'):find('', 2^32 + 1)}", ["", 4, 3]],
  ["return {('a'):rep(2^32 + 2), select(2^32 + 2, 'a', 'b')}", ["aa", "b"]],
  ["return ('%x %x'):format(2^63, 2^64)", "8000000000000000 0"],
  ["return select(2, pcall(unpack, {}, 0, 2^31 - 1))", "too many results to unpack"]
])("integers have 64 bits in: %s", (source, expected) => {
  assert.deepStrictEqual(shared.evaluate(source), expected)
})

it("a function with many parameters and ... stays within the stack", () => {
  const names = Array.from({ length: 150 }, (_, i) => `p${i}`).join(", ")
  // A new coroutine has a small stack. What lies beyond it is overwritten by the next allocations.
  const source = `local function f(${names}, ...)
      local strings = {}
      for i = 1, 200 do strings[i] = ("x"):rep(i) end
      return select("#", ...) == 0 and next({${names}}) == nil
    end
    for i = 1, 20 do assert(coroutine.wrap(f)()) end
    return 1`
  assert.equal(new TestEngine().evaluate(source), 1)
})

it("a patch that fits no place or several fails", () => {
  const place = Buffer.from("2002200241057622054b", "hex")
  for (const bodies of [[], [place, place], [Buffer.concat([place, place])]]) {
    assert.throws(() => patchFunctions(bodies), "exactly one place for the patch of the hash")
  }
})
