import { assert, it } from "@effect/vitest"
import { type KeyHistory, mayBeLast } from "./LastWrite.ts"

const history: KeyHistory = { acknowledged: { value: "3", revision: 30 }, unknown: ["2", "4"] }

it.for(
  [
    ["the acknowledged write", { value: "3", revision: 30 }, true],
    ["a later write with an unknown outcome", { value: "4", revision: 40 }, true],
    ["an earlier write with an unknown outcome that took effect late", { value: "2", revision: 40 }, true],
    ["that write from before the acknowledged one", { value: "2", revision: 20 }, false],
    ["an earlier acknowledged write that took effect again", { value: "1", revision: 40 }, false],
    ["the acknowledged write that took effect again", { value: "3", revision: 40 }, false],
    ["a write that was refused", { value: "5", revision: 50 }, false],
    ["no value", null, false]
  ] as const
)("the audit of a load judges %s", ([, found, isLegal]) => {
  assert.strictEqual(mayBeLast(history, found), isLegal)
})
