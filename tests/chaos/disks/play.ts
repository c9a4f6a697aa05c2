/** Runs one scenario in its sandbox. */
import { atLeast, info } from "../run/Report.ts"
import { play } from "../sandbox/Play.ts"
import { scenarios } from "./Scenarios.ts"
import { Trial, type TrialSetup } from "./Trial.ts"
import { MiB } from "./Volumes.ts"

await play(scenarios, 60 * 60_000, (scenario, setup: TrialSetup, fail) => {
  let started: Trial | undefined
  return {
    run: async () => {
      const trial = started = await Trial.start(setup, scenario, fail)
      await scenario.run(trial)
      await trial.step("the audit", () => trial.audit())
    },
    conclude: () => ({
      figures: started === undefined ? [] : [
        ...started.figures,
        info("acknowledged", started.writers.acknowledgedBytes / MiB, "MiB"),
        atLeast("least free space", started.volumes.leastFreeBytes / MiB, 1, "MiB")
      ],
      problems: started?.problems ?? []
    })
  }
})
