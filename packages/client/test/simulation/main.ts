/** The program behind `npm run sim -- --clients`: `main.ts FROM SEEDS [timeline]`. */
import { SimulationFailed } from "@distkv/simulator"
import { makeCounts } from "./careless/Calls.ts"
import { simulateCarelessCallers } from "./careless/Simulation.ts"
import { simulateClients } from "./Simulation.ts"

const print = (line: string): boolean => process.stdout.write(`${line}\n`)

const addTo = <Name extends string>(sums: Record<NoInfer<Name>, number>, counts: Record<Name, number>): void => {
  for (const name of Object.keys(counts) as Array<Name>) sums[name] += counts[name]
}

/** Runs each seed with careful and with careless callers, prints their sums, and returns the exit status. */
const runClients = (from: number, seeds: number, showsTimeline: boolean): number => {
  const sums = { calls: 0, failed: 0, unknown: 0, repeated: 0, changes: 0, longestMs: 0 }
  const careless = makeCounts()
  let violations = 0
  for (let seed = from; seed < from + seeds; seed++) {
    try {
      const { longestMs, ...counts } = simulateClients(seed)
      addTo(sums, counts)
      sums.longestMs = Math.max(sums.longestMs, longestMs)
      addTo(careless, simulateCarelessCallers(seed))
    } catch (error) {
      if (!(error instanceof SimulationFailed)) throw new Error(`seed ${seed} threw`, { cause: error })
      const { invariant, message } = error.violation
      violations++
      print(showsTimeline ? error.message : `${invariant}: ${message}\nreplay: ${error.replay}`)
    }
  }
  print(`careless callers: ${Object.entries(careless).map(([name, count]) => `${count} ${name}`).join(", ")}`)
  print(
    `${seeds} runs, ${sums.calls} calls, ${sums.repeated} writes sent again, ${sums.changes} changes watched; ` +
      `the longest call with one fault took ${sums.longestMs} ms; ${sums.failed} failed in storms or without a number, ` +
      `${sums.unknown} of them with an unknown outcome; ${violations} violations`
  )
  return violations === 0 ? 0 : 1
}

const [from, seeds, timeline] = process.argv.slice(2)
process.exitCode = runClients(Number(from), Number(seeds), timeline !== undefined)
