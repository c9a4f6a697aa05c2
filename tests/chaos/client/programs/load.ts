/** A load on `RemoteDistKv` with its defaults: `load.ts SETUP_AS_JSON`. */
import { DistKv } from "distkv"
import { RemoteDistKv } from "distkv/client"
import { Effect } from "effect"
import { callAsNewcomer } from "./BasicWorkers.ts"
import { runLoad, setup } from "./Recorder.ts"
import { runAllWorkers } from "./Workers.ts"

const withClient = <E>(use: (kv: DistKv["Service"]) => Effect.Effect<void, E>) =>
  Effect.provide(DistKv.use(use), RemoteDistKv.layer({ endpoints: setup.endpoints, token: setup.token }))

await runLoad(withClient(runAllWorkers), withClient(callAsNewcomer))
