// The simulations of identical replicas, for tests/simulation/main.mjs.
import { simulateReplacements, simulateReplicas } from "@distkv/core/internal/testing"
import { SimulationFailed } from "@distkv/core/testing"

/**
 * Runs one storm for each seed, and returns the exit status.
 * @param {{ from: number, seeds: number, minutes: number, foundingOnly: boolean }} options
 */
export const runStorms = ({ foundingOnly, from, minutes, seeds }) => {
  const end = performance.now() + minutes * 60_000
  /** @type {Map<string, number>} */
  const counts = new Map()
  const sizes = new Set()
  let [runs, failed, slowestMs, simulatedMs, acknowledged] = [0, 0, 0, 0, 0]
  for (; runs < seeds && performance.now() < end; runs++) {
    try {
      const report = simulateReplicas(from + runs, { foundingOnly })
      for (const [name, count] of report.counts) counts.set(name, (counts.get(name) ?? 0) + count)
      sizes.add(report.replicas)
      slowestMs = Math.max(slowestMs, report.servedAfterMs)
      simulatedMs += report.simulatedMs
      acknowledged += report.acknowledged
    } catch (error) {
      if (!(error instanceof SimulationFailed)) throw new Error(`seed ${from + runs} threw`, { cause: error })
      failed++
      console.log(`${error.violation.invariant}: ${error.violation.message}\nreplay: ${error.replay}`)
    }
  }
  console.log([...counts].map(([name, count]) => `${name} ${count}`).sort().join(", "))
  console.log(
    `${runs} runs of ${Math.min(...sizes)} to ${Math.max(...sizes)} replicas, ${
      (simulatedMs / 3_600_000).toFixed(1)
    } ` +
      `simulated hours, ${acknowledged} writes; served at most ${(slowestMs / 1000).toFixed(1)} election timeouts ` +
      `after the first faults; ${failed} violations`
  )
  return failed === 0 ? 0 : 1
}

/** Prints the whole timeline if the seed fails. @param {number} seed @param {boolean} foundingOnly */
export const replayStorm = (seed, foundingOnly) =>
  report(() => simulateReplicas(seed, { foundingOnly, events: 200_000 }))

/** @param {number} count @param {number} seed */
export const runReplacements = (count, seed) =>
  report(() => simulateReplacements(count, seed, (done) => done % 1000 === 0 && console.log(`${done} replaced`)))

/** @param {() => object} run */
const report = (run) => {
  try {
    console.log(run())
    return 0
  } catch (error) {
    if (!(error instanceof SimulationFailed)) throw error
    console.log(error.message)
    return 1
  }
}
