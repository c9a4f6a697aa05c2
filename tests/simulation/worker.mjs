// Runs the simulations that tests/simulation/main.mjs hands out, one after the other.
import { planOf, simulatePlan } from "@distkv/simulator/internal"
import { parentPort } from "node:worker_threads"

parentPort?.on("message", (/** @type {{ token: string, events?: number }} */ task) => {
  try {
    const report = simulatePlan(planOf(task.token), task.events)
    parentPort?.postMessage({ report })
  } catch (error) {
    // An exception here is a defect of the simulation itself.
    const { message, stack } = /** @type {Error} */ (error)
    parentPort?.postMessage({ error: `${task.token}: ${stack ?? message}` })
  }
})
