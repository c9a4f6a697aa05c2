/** The documented lists of invariants and faults match the code. */
import { assert, describe, it } from "@effect/vitest"
import { readFileSync } from "node:fs"
import { GlobalView } from "../src/invariants/GlobalView.ts"
import { allInvariants } from "../src/invariants/index.ts"
import { faultClasses } from "../src/SimPlan.ts"
import { SimWorld } from "../src/world/SimWorld.ts"

const list = readFileSync(new URL("../../../docs/internals/invariants.md", import.meta.url), "utf8")

describe("docs/internals/invariants.md", () => {
  it("lists every invariant that is checked at each step", () => {
    const view = new GlobalView(new SimWorld({ seed: 1 }))
    const ids = new Set(allInvariants.map((invariant) => invariant(view).id))
    assert.deepStrictEqual([...ids].filter((id) => !list.includes(`| ${id} |`) && !list.includes(`\`${id}\``)), [])
  })

  it("lists every class of faults", () => {
    assert.deepStrictEqual(faultClasses.filter((name) => !list.includes(`\`${name}\``)), [])
  })
})
