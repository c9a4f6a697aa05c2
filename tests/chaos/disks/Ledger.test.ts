import { describe, expect, it } from "vitest"
import { Ledger } from "./Ledger.ts"

const write = (ledger: Ledger, outcome: "acknowledged" | "unknown" | "refused") => {
  const { change, value } = ledger.beginSet(["a"], 100)
  if (outcome === "acknowledged") ledger.acknowledge(change)
  else change.outcome = outcome
  return { key: "a", value }
}

describe("the ledger of large values", () => {
  it("finds lost, outdated, refused, shortened, invented and deleted entries", async () => {
    const ledger = new Ledger()
    const [old, last] = [write(ledger, "acknowledged"), write(ledger, "acknowledged")]
    const short = { key: "a", value: last.value.subarray(0, 99) }
    for (const state of [[], [old], [write(ledger, "refused")], [short], [last, { ...last, key: "b" }]]) {
      expect(await ledger.check(state, ledger.time)).toHaveLength(1)
    }
    ledger.acknowledge(ledger.beginDelete("a"))
    expect(await ledger.check([last], ledger.time)).toHaveLength(1)
    expect(await ledger.check([], ledger.time)).toEqual([])
  })

  it("allows writes of unknown outcome, and those that were made during a backup", async () => {
    const ledger = new Ledger()
    const before = [write(ledger, "unknown"), write(ledger, "acknowledged")]
    const since = ledger.time
    for (const entry of [...before, write(ledger, "acknowledged")]) {
      expect(await ledger.check([entry], since)).toEqual([])
    }
  })
})
