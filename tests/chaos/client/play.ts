/** Runs one scenario in its sandbox. */
import { play } from "../sandbox/Play.ts"
import { scenarios } from "./Scenarios.ts"
import { Trial, type TrialSetup } from "./Trial.ts"

await play(scenarios, 10 * 60_000, (scenario, setup: TrialSetup) => {
  const { program } = scenario.hasOldNodes === true ? setup.founder! : setup.current
  const trial = new Trial(setup, { ...scenario, program })
  scenario.prepare?.(trial, setup)
  return { run: () => trial.nodes.form().then(() => scenario.run(trial, setup)), conclude: () => trial }
})
