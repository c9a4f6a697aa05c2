import { assert, it } from "@effect/vitest"
import { Refusals } from "../src/links/Refusals.ts"

it("warns once of each reason, even if reasons alternate, and again after the peer has connected", () => {
  const warnings: Array<string> = []
  const refusals = new Refusals((level, message) => void (level === "warn" && warnings.push(message)))
  for (const reason of ["no answer", "no route", "no answer", "no route"]) refusals.report("n2", reason)
  assert.deepStrictEqual(warnings, ["no answer", "no route"])
  refusals.clear("n2")
  refusals.report("n2", "no answer")
  assert.deepStrictEqual(warnings, ["no answer", "no route", "no answer"])
})
