/** The basic load on `DistKvClient`, the only client of 0.1.0: `first-release.ts SETUP_AS_JSON`. */
import { DistKvClient } from "distkv/client"
import { Effect } from "effect"
import { callAsNewcomer, runBasicWorkers } from "./BasicWorkers.ts"
import { announceStart, runLoad, setup } from "./Recorder.ts"

const connect = DistKvClient.make({ endpoints: setup.endpoints })

await runLoad(
  Effect.andThen(announceStart, Effect.flatMap(connect, runBasicWorkers)),
  Effect.flatMap(connect, callAsNewcomer)
)
