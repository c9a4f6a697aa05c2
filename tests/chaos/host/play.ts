/** Runs one scenario in its sandbox. */
import { Trial, type TrialSetup } from "../replicas/Trial.ts"
import { play } from "../sandbox/Play.ts"
import { scenarios } from "./Scenarios.ts"

await play(scenarios, 10 * 60_000, (scenario, setup: TrialSetup, fail) => {
  const trial = new Trial(setup, scenario, fail)
  return {
    run: () => scenario.run(trial).then(() => trial.audit()),
    conclude: () => {
      trial.conclude()
      return trial
    }
  }
})
