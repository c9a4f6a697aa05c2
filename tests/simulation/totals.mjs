// The totals of many simulated runs.
import { addCounts, missingFrom } from "@distkv/simulator/internal"

/** @typedef {import("../../packages/simulator/src/Simulation.ts").SimReport} SimReport */

const hourMs = 3_600_000
const added = /** @type {const} */ ([
  "simulatedMs",
  "countedMs",
  "calls",
  "answered",
  "elections",
  "leaderChanges",
  "crashes",
  "powerCuts",
  "entries"
])

export class Totals {
  constructor() {
    this.began = performance.now()
    this.runs = 0
    this.violations = 0
    this.sums = /** @type {Record<typeof added[number], number>} */ (Object.fromEntries(added.map((name) => [name, 0])))
    /** @type {Map<string, number>} */
    this.faults = new Map()
    /** @type {Map<string, number>} */
    this.transitions = new Map()
    /** @type {Map<string, number>} */
    this.meetings = new Map()
    /** @type {Map<string, number>} */
    this.happenings = new Map()
    this.slowest = { token: "", recovery: 0 }
  }

  /** @param {SimReport} report */
  add(report) {
    this.runs++
    if (report.violation !== null) this.violations++
    for (const name of added) this.sums[name] += report[name]
    addCounts(this.faults, report.faults)
    addCounts(this.transitions, report.transitions)
    addCounts(this.meetings, report.meetings)
    addCounts(this.happenings, report.happenings)
    const recovery = report.recoveryMs / report.electionTimeoutMs
    if (recovery > this.slowest.recovery) this.slowest = { token: report.token, recovery }
  }

  get seconds() {
    return (performance.now() - this.began) / 1000
  }

  get simulatedHours() {
    return this.sums.simulatedMs / hourMs
  }

  /** One line. */
  progress() {
    const { countedMs, powerCuts, simulatedMs } = this.sums
    return `${this.runs} seeds, ${this.violations} violations, ${(simulatedMs / hourMs).toFixed(2)} h simulated ` +
      `(${(countedMs / hourMs).toFixed(2)} h with 50 calls and a fault each minute), ${powerCuts} power cuts, ` +
      `${(simulatedMs / 1000 / this.seconds).toFixed(0)} times real time`
  }

  /** Several lines. */
  summary() {
    const { answered, calls, crashes, elections, entries, leaderChanges } = this.sums
    const counts = (/** @type {Map<string, number>} */ map) =>
      [...map.keys()].sort().filter((name) => map.get(name) !== 0).map((name) => `${name} ${map.get(name)}`).join(", ")
    return [
      `${calls} calls, ${answered} answered, ${entries} entries committed, ${elections} elections, ` +
      `${leaderChanges} changes of leader, ${crashes} restarts; slowest recovery ` +
      `${this.slowest.recovery.toFixed(1)} T (${this.slowest.token})`,
      `faults: ${counts(this.faults)}`,
      `roles: ${counts(this.transitions)}`,
      `messages: ${counts(this.meetings)}`,
      `events: ${counts(this.happenings)}`
    ].join("\n")
  }

  /**
   * The faults and events that occurred fewer than `times` times.
   * @param {number} times
   */
  missing(times) {
    return missingFrom(this, times)
  }
}
