/** Runs one scenario in its sandbox, and sends the outcome to the parent: `play.ts NAME SETUP_AS_JSON`. */
import { describeError, Violation } from "@distkv/harness"
import { monitorEventLoopDelay } from "node:perf_hooks"
import { info } from "../run/Report.ts"
import { prepareSandbox } from "./Sandbox.ts"
import { scenarios } from "./Scenarios.ts"
import { type Outcome, Trial, type TrialSetup } from "./Trial.ts"

const limitMs = 15 * 60_000

const [name = "", json = ""] = process.argv.slice(2)
const setup: TrialSetup = JSON.parse(json)
const scenario = scenarios.get(name)
if (scenario === undefined) throw new Error(`there is no scenario ${name}`)
process.on("disconnect", () => process.exit(1))
prepareSandbox(setup.directory)

const { promise: failure, reject: fail } = Promise.withResolvers<never>()
setTimeout(() => fail(new Violation(`the scenario did not end within ${limitMs / 1000} s`)), limitMs)
process.on("unhandledRejection", fail)
const delays = monitorEventLoopDelay({ resolution: 20 })
delays.enable()

const trial = new Trial(setup, scenario, fail)
try {
  await Promise.race([failure, scenario.run(trial).then(() => trial.audit())])
} catch (error) {
  trial.problems.push(describeError(error))
}
trial.conclude()
// On a busy machine, this part of a gap may not be the cluster's.
const stall = info("longest stall of the client", Math.round(delays.max / 1e6), "ms")
const outcome: Outcome = { figures: [...trial.figures, stall], problems: trial.problems }
process.send?.(outcome, undefined, {}, () => process.exit(0))
