/** `Installed.test.ts` checks the same of the built packages. */
import { assert, it } from "vitest"
import { listLoadedNodeParts } from "./ClientModules.ts"

it("distkv/client loads nothing of Raft or the store", () => {
  assert.deepStrictEqual(listLoadedNodeParts(import.meta.dirname, "../src/client.ts"), [])
})

it("distkv does load them", () => {
  assert.include(listLoadedNodeParts(import.meta.dirname, "../src/index.ts"), "store/StateMachine.ts")
})
