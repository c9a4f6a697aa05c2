/** Runs one scenario in its sandbox, and sends the outcome to the parent: `play.ts NAME SETUP_AS_JSON`. */
import { describeError, Violation } from "@distkv/harness"
import { prepareSandbox } from "../replicas/Sandbox.ts"
import type { Outcome } from "../replicas/Trial.ts"
import { scenarios } from "./Scenarios.ts"
import { Trial, type TrialSetup } from "./Trial.ts"

const limitMs = 10 * 60_000

const [name = "", json = ""] = process.argv.slice(2)
const setup: TrialSetup = JSON.parse(json)
const scenario = scenarios.get(name)
if (scenario === undefined) throw new Error(`there is no scenario ${name}`)
process.on("disconnect", () => process.exit(1))
prepareSandbox(setup.directory)

const { promise: failure, reject: fail } = Promise.withResolvers<never>()
setTimeout(() => fail(new Violation(`the scenario did not end within ${limitMs / 1000} s`)), limitMs)
process.on("unhandledRejection", fail)

const { program } = scenario.hasOldNodes === true ? setup.release! : setup.current
const trial = new Trial(setup, { ...scenario, program })
try {
  await Promise.race([failure, trial.nodes.form().then(() => scenario.run(trial, setup))])
} catch (error) {
  trial.problems.push(describeError(error))
}
const outcome: Outcome = { figures: trial.figures, problems: trial.problems }
process.send?.(outcome, undefined, {}, () => process.exit(0))
