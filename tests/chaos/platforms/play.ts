/** Runs one scenario in its sandbox, with an S3 server of its own. */
import { startS3Server, system } from "@distkv/harness"
import { Trial, type TrialSetup } from "../replicas/Trial.ts"
import { play } from "../sandbox/Play.ts"
import { Platform, servicePort } from "./Platform.ts"
import { scenarios } from "./Scenarios.ts"

await play(scenarios, 30 * 60_000, ({ description, run, s3Program }, setup: TrialSetup, fail) => {
  const trial = new Trial(setup, { description, writePort: servicePort }, fail)
  return {
    run: async () => {
      system("ip", "link", "set", "lo", "up")
      await run(new Platform(trial, await startS3Server(setup.directory, "shop", undefined, s3Program)), trial)
      await trial.waitUntilServing()
      await trial.audit()
    },
    conclude: () => {
      trial.conclude()
      return { figures: trial.figures, problems: trial.problems }
    }
  }
})
