/** Runs one scenario in its sandbox. */
import { monitorEventLoopDelay } from "node:perf_hooks"
import { info } from "../run/Report.ts"
import { play } from "../sandbox/Play.ts"
import { scenarios } from "./Scenarios.ts"
import { Trial, type TrialSetup } from "./Trial.ts"

await play(scenarios, 15 * 60_000, (scenario, setup: TrialSetup, fail) => {
  const delays = monitorEventLoopDelay({ resolution: 20 })
  delays.enable()
  const trial = new Trial(setup, scenario, fail)
  return {
    run: () => scenario.run(trial).then(() => trial.audit()),
    conclude: () => {
      trial.conclude()
      // On a busy machine, this part of a gap may not be the cluster's.
      const stall = info("longest stall of the client", Math.round(delays.max / 1e6), "ms")
      return { figures: [...trial.figures, stall], problems: trial.problems }
    }
  }
})
