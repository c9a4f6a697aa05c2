import { assert, describe, it } from "vitest"
import { auditMemory, countRoundsWithoutKills, type MemorySample } from "./MemoryAudit.ts"

/** The samples of a run in which n1 is steady, and n2 has the given changes in each round. */
const simulate = (rounds: number, change: (round: number) => Partial<MemorySample>): ReadonlyArray<MemorySample> =>
  Array.from({ length: rounds }, (_, round) => {
    const hadKills = round < rounds - countRoundsWithoutKills(rounds)
    const steady = { node: "n1", pid: hadKills ? round : 100, hadKills, liveMiB: 40, anonymousMiB: 120 }
    return [steady, { ...steady, node: "n2", ...change(round) }]
  }).flat()

const listFailures = (change: (round: number) => Partial<MemorySample>): ReadonlyArray<string> =>
  auditMemory(simulate(15, change)).figures.filter(({ kept }) => !kept).map(({ name }) => name)

describe("the memory audit", () => {
  it("accepts warm-up and single peaks", () => {
    assert.deepStrictEqual(listFailures((round) => ({ anonymousMiB: round % 10 === 0 ? 50 : 250 })), [])
    assert.deepStrictEqual(listFailures((round) => ({ liveMiB: round % 5 === 4 ? 200 : 40 })), [])
  })

  it("finds a leak that every restart clears", () => {
    const age = (round: number) => Math.max(0, round - 9)
    assert.deepStrictEqual(listFailures((round) => ({ liveMiB: 40 + 9 * age(round) })), [
      "live memory growth within a process"
    ])
    assert.deepStrictEqual(listFailures((round) => ({ anonymousMiB: 120 + 33 * age(round) })), [
      "anonymous memory growth within a process"
    ])
  })

  it("finds growth that survives restarts", () => {
    assert.deepStrictEqual(listFailures((round) => ({ liveMiB: 40 + 6 * round })), [
      "live memory growth across restarts"
    ])
  })

  it("says when a run is too short for a verdict", () => {
    assert.lengthOf(auditMemory(simulate(1, () => ({}))).skipped, 2)
    assert.match(auditMemory(simulate(11, () => ({}))).skipped.join(), /^memory growth within a process/)
    assert.deepStrictEqual(auditMemory(simulate(12, () => ({}))).skipped, [])
  })
})
