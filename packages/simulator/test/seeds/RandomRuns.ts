/**
 * Random runs, one per seed: everything goes wrong, then the cluster has to recover, serve and agree. A failure names
 * the invariant and prints the command that replays it. `npm run sim` plays more seeds, each to its end.
 */
import { assert, it } from "@effect/vitest"
import { addCounts, missingFrom } from "../../src/Coverage.ts"
import { drawPlan, type SimPlan } from "../../src/SimPlan.ts"
import { replayCommand, type SimReport, simulatePlan } from "../../src/Simulation.ts"

const perTest = 10
/** Fresh seeds are played until each rare event has occurred twice, but no more than these. */
const maxSeeds = 1000

/** Quiet stretches last for up to seven minutes. Here they end once a leader has had time for this many heartbeats. */
const quietHeartbeats = 1500

const drawShortPlan = (seed: number): SimPlan => {
  const plan = drawPlan(seed)
  const followers = Math.max(1, plan.nodes - 1)
  const faultMs = plan.pace.stormMs + Math.round(quietHeartbeats * Math.min(100, plan.heartbeatMs) / followers)
  return plan.faultMs <= faultMs ? plan : drawPlan(seed, { faultMs })
}

/** Runs a seed and adds its report to `reports`. Returns the text of its violation, or undefined. */
const play = (seed: number, reports: Array<SimReport>): string | undefined => {
  const plan = drawShortPlan(seed)
  const report = simulatePlan(plan)
  reports.push(report)
  const { timeline, violation } = report
  return violation === null
    ? undefined
    : `${violation.invariant}: ${violation.message}\n${timeline}\n${replayCommand(plan)}`
}

const listMissing = (reports: ReadonlyArray<SimReport>, times: number): ReadonlyArray<string> => {
  const totals = { faults: new Map(), transitions: new Map(), meetings: new Map(), happenings: new Map() }
  for (const { faults, happenings, meetings, transitions } of reports) {
    addCounts(totals.faults, faults)
    addCounts(totals.transitions, transitions)
    addCounts(totals.meetings, meetings)
    addCounts(totals.happenings, happenings)
  }
  return missingFrom(totals, times)
}

/**
 * Plays consecutive seeds. Each change of the program changes their paths, so only a large sample of fresh ones
 * `checksCoverage`: fixed seeds would have to be refitted.
 */
export const playRandomRuns = (sample: ReadonlyArray<number>, checksCoverage: boolean): void => {
  const [firstSeed, minSeeds] = [sample[0]!, sample.length]
  /** The reports in the order of their seeds. */
  const reports: Array<SimReport> = []

  for (let from = firstSeed; from < firstSeed + minSeeds; from += perTest) {
    const last = Math.min(from + perTest, firstSeed + minSeeds) - 1
    it(`seeds ${from} to ${last} break no invariant, recover and agree`, () => {
      for (let seed = from; seed <= last; seed++) {
        const failure = play(seed, reports)
        assert.isUndefined(failure, failure)
        assert.isAtLeast(reports.at(-1)!.answered, 10, "a run without traffic proves nothing")
      }
    })
  }

  it("saw every kind of fault, elections and changes of leader, and served all the while", ({ skip }) => {
    skip(!checksCoverage, "a long form")
    assert.lengthOf(reports, minSeeds)
    while (reports.length < maxSeeds && listMissing(reports, 2).length > 0) {
      const failure = play(firstSeed + reports.length, reports)
      assert.isUndefined(failure, failure)
    }
    assert.deepStrictEqual(listMissing(reports, 2), [])
    const seeds = reports.length
    const sum = (count: (report: SimReport) => number) => reports.reduce((total, report) => total + count(report), 0)
    const plannedMs = reports.reduce((total, _, i) => total + drawShortPlan(firstSeed + i).faultMs, 0)
    assert.isAbove(sum((report) => report.countedMs), 0.955 * plannedMs)
    assert.isAbove(sum((report) => report.elections), 1.5 * seeds)
    assert.isAbove(sum((report) => report.leaderChanges), seeds / 2)
    assert.isAbove(sum((report) => report.answered), 100 * seeds)
    assert.isAbove(sum((report) => report.crashes), seeds)
  })

  it("takes the same path when a seed is run again, and another for another seed", () => {
    assert.isAtLeast(reports.length, minSeeds)
    // One run of typical length from each ten. The longest ones take ten times as long.
    for (let from = 0; from < minSeeds; from += perTest) {
      const some = reports.slice(from, from + perTest).sort((a, b) => a.steps - b.steps)
      const report = some[some.length >> 1]!
      const { hash, steps } = simulatePlan(drawShortPlan(firstSeed + reports.indexOf(report)))
      assert.deepStrictEqual({ hash, steps }, { hash: report.hash, steps: report.steps }, report.token)
    }
    assert.strictEqual(new Set(reports.map((report) => report.hash)).size, reports.length)
  })
}
