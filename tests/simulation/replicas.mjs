// The simulations of identical replicas, for tests/simulation/main.mjs.
import { SimulationFailed } from "@distkv/simulator"
import { simulateBucket, simulateDeployments, simulateReplacements, simulateReplicas } from "@distkv/simulator/internal"

/** @typedef {{ from: number, seeds: number, minutes: number }} Range */

/**
 * Runs one simulation for each seed, prints what they did, and returns the exit status.
 * @template {{ counts: ReadonlyMap<string, number>, simulatedMs: number, acknowledged: number }} Report
 * @param {Range} range
 * @param {(seed: number) => Report} simulate
 * @param {(reports: ReadonlyArray<Report>) => string} summarize
 */
const runSeeds = ({ from, minutes, seeds }, simulate, summarize) => {
  const end = performance.now() + minutes * 60_000
  /** @type {Map<string, number>} */
  const counts = new Map()
  /** @type {Array<Report>} */
  const reports = []
  let runs = 0
  for (; runs < seeds && performance.now() < end; runs++) {
    try {
      const report = simulate(from + runs)
      for (const [name, count] of report.counts) counts.set(name, (counts.get(name) ?? 0) + count)
      reports.push(report)
    } catch (error) {
      if (!(error instanceof SimulationFailed)) throw new Error(`seed ${from + runs} threw`, { cause: error })
      console.log(`${error.violation.invariant}: ${error.violation.message}\nreplay: ${error.replay}`)
    }
  }
  const hours = sum(reports.map(({ simulatedMs }) => simulatedMs)) / 3_600_000
  console.log([...counts].map(([name, count]) => `${name} ${count}`).sort().join(", "))
  console.log(
    `${runs} runs, ${hours.toFixed(1)} simulated hours, ${sum(reports.map(({ acknowledged }) => acknowledged))} ` +
      `writes; ${summarize(reports)}; ${runs - reports.length} violations`
  )
  return runs === reports.length ? 0 : 1
}

/** @param {ReadonlyArray<number>} numbers */
const sum = (numbers) => numbers.reduce((all, one) => all + one, 0)

/** @param {Range & { foundingOnly: boolean }} options */
export const runStorms = ({ foundingOnly, ...range }) =>
  runSeeds(range, (seed) => simulateReplicas(seed, { foundingOnly }), (reports) => {
    const sizes = reports.map(({ replicas }) => replicas)
    const slowest = Math.max(...reports.map(({ servedAfterMs }) => servedAfterMs / 1000))
    return `${Math.min(...sizes)} to ${Math.max(...sizes)} replicas served at most ${slowest.toFixed(1)} election ` +
      "timeouts after the first faults"
  })

/** @param {Range} range @param {boolean} hasIndexes */
export const runBuckets = (range, hasIndexes) =>
  runSeeds(range, (seed) => simulateBucket(seed, undefined, hasIndexes), (reports) => {
    const total = (/** @type {"epochs" | "locks" | "lost"} */ name) => sum(reports.map((report) => report[name]))
    const waiting = reports.filter(({ waitsForUploads }) => waitsForUploads).length
    return `${total("epochs")} epochs, ${total("locks")} locks, ${waiting} runs that wait for uploads, ` +
      `${total("lost")} writes lost in the takeovers of the others`
  })

/** @param {Range} range */
export const runDeployments = (range) =>
  runSeeds(range, (seed) => simulateDeployments(seed), () => "4 deployments each")

/** @param {number} seed */
export const replayDeployments = (seed) => report(() => simulateDeployments(seed, 200_000))

/** @param {number} seed @param {boolean} hasIndexes */
export const replayBucket = (seed, hasIndexes) => report(() => simulateBucket(seed, 200_000, hasIndexes))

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
