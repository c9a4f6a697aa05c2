import { assert, it } from "vitest"
import { explain, findCondition } from "./skipped.mjs"

it.for([
  ['describe.runIf(hasRedisServer)("a", () => {', "runIf(hasRedisServer)"],
  ['  it.live.skipIf(process.getuid?.() !== 0)(\n    "a",', "skipIf(process.getuid?.() !== 0)"],
  ["it.runIf(isFull).for([\n  1\n])(", "runIf(isFull)"],
  ['it("a", { skip: !isLinux }, () => {', "skip: !isLinux"],
  ['it.runIf(isFull)("a", f)\nit.skip("b", f)', "no reason is given"]
])("finds the condition of %j", ([source = "", condition]) => {
  assert.strictEqual(findCondition(source, source.split("\n").length), condition)
})

it("blames the long forms only while they do not run", () => {
  assert.include(explain("runIf(hasRedisServer && isFull)", false), "long forms")
  assert.include(explain("runIf(hasRedisServer && isFull)", true), "redis-server")
})

it("keeps a reason that it does not know", () => {
  assert.strictEqual(explain("there is no openssl", false), "there is no openssl")
})
