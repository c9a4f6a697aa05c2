/** A long enough run reports faults that were never drawn, had no effect, or are not supported. */
import { assert, describe, it } from "vitest"
import { countFaults, findUncovered, listUnsupported } from "./Coverage.ts"
import { type Fault, type FaultContext, Tally } from "./Fault.ts"

const fault = (name: string, effect?: string, weight = 1): Fault => ({
  name,
  weight: () => weight,
  run: () => Promise.resolve(),
  ...(effect === undefined ? {} : { effect })
})

/** A context with these counts. Coverage uses nothing else of it. */
const makeContext = (counts: Readonly<Record<string, number>>): FaultContext => {
  const tally = new Tally()
  for (const [what, times] of Object.entries(counts)) tally.add(what, times)
  const context: Partial<FaultContext> = { tally }
  return context as FaultContext
}

const cut = fault("a cut")
const slow = fault("slow writes", "writes that were held up")

describe("the coverage of a run", () => {
  it("is complete if each fault was injected and had an effect", () => {
    const context = makeContext({ "a cut": 6, "slow writes": 6, "writes that were held up": 1 })
    assert.deepStrictEqual(findUncovered(context, [cut, slow]), [])
    assert.strictEqual(countFaults(context, [cut, slow]), 12)
  })

  it("reports a fault without effect, once it was drawn often enough", () => {
    assert.deepStrictEqual(findUncovered(makeContext({ "a cut": 1, "slow writes": 2 }), [cut, slow]), [])
    assert.match(
      findUncovered(makeContext({ "a cut": 1, "slow writes": 3 }), [cut, slow]).join(),
      /slow writes.*no effect/
    )
  })

  it("reports a fault that was never drawn, once there were many faults", () => {
    assert.deepStrictEqual(findUncovered(makeContext({ "a cut": 11 }), [cut, slow]), [])
    assert.match(findUncovered(makeContext({ "a cut": 12 }), [cut, slow]).join(), /"slow writes" was never drawn/)
  })

  it("lists unsupported faults, and does not require them", () => {
    const impossible = { ...fault("a full disk", undefined, 0), needs: "it needs mounts" }
    const context = makeContext({ "a cut": 100 })
    assert.deepStrictEqual(findUncovered(context, [cut, impossible]), [])
    assert.deepStrictEqual(listUnsupported(context, [cut, impossible]), ["a full disk: it needs mounts"])
  })
})
