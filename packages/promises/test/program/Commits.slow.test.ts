/** I27 at the calls that users make: each commit of each call is refused in turn, and left without an answer. */
import { failEachCommit, isFull } from "@distkv/harness"
import { assert, describe, it } from "vitest"
import { adapterCases } from "./AdapterCases.ts"
import { commitCases } from "./CommitCases.ts"
import { openTrial } from "./FaultyStore.ts"

const cases = Object.entries({ ...commitCases, ...adapterCases })

/** The client has tests of its own for single calls, so the gate sends only these through it. */
const compound = /Many|clear$|resume|transaction$|\.lock|modify/

describe.each(["embedded", "remote"] as const)("%s: applied agrees with the store", (way) => {
  const chosen = cases.filter(([name]) => isFull || way === "embedded" || compound.test(name))
  it.concurrent.each(chosen)("%s", { timeout: 300_000 }, async (_, given) => {
    const one = typeof given === "function" ? { prepare: given } : given
    assert.deepStrictEqual(await failEachCommit((choose) => openTrial(way, one, choose), one), [])
  })
})
