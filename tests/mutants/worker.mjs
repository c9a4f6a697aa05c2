// Simulates seeds on a copied tree until one breaks an invariant, or throws. It announces each seed before it runs.
import { flushCompileCache } from "node:module"
import { parentPort, workerData } from "node:worker_threads"

const { count, entry, from } = /** @type {{ entry: string, from: number, count: number }} */ (workerData)
const { planOf, simulatePlan } = await import(entry)
flushCompileCache()
try {
  for (let seed = from; seed < from + count; seed++) {
    parentPort?.postMessage({ seed })
    // Each run has 12 s of faults, the phase in which bugs show.
    const { violation } = simulatePlan(planOf(`${seed}.d12000`), 1)
    if (violation !== null) throw new Error(`${violation.invariant} ${violation.message}`)
  }
} catch (error) {
  parentPort?.postMessage({ failure: String(error).split("\n")[0] })
}
parentPort?.close()
