/** A file of its own, so that a service can check the settings of a node in another thread without loading Raft. */
import { Effect } from "effect"
import { InvalidRequest } from "../DistKvError.ts"
import {
  backupSettings,
  clockSettings,
  flawOfTiming,
  limitSettings,
  nodeSettings,
  platformSettings,
  replicaSettings,
  type Settings,
  type SettingsInput,
  startSettings
} from "../DistKvSettings.ts"
import * as Setting from "../Setting.ts"
import { refuseUnknownOptions } from "../UnknownOptions.ts"
import { plainStart, resolveReplica } from "./ReplicaSettings.ts"

export const invalid = (flaw: string) => new InvalidRequest({ message: `invalid settings: ${flaw}` })

export const checkSettingNames = Effect.fnUntraced(function*(
  input: SettingsInput
): Effect.fn.Return<void, InvalidRequest> {
  const known = { ...nodeSettings, ...replicaSettings, ...platformSettings, ...backupSettings, ...clockSettings }
  yield* refuseUnknownOptions("settings", input, { ...known, limits: true })
  yield* refuseUnknownOptions("settings.limits", input.limits, limitSettings)
  yield* refuseUnknownOptions("settings.start", input.start, { ...startSettings, join: true })
})

/** Checks settings and fills in the defaults. */
export const checkSettings = Effect.fnUntraced(function*(
  input: SettingsInput
): Effect.fn.Return<Settings, InvalidRequest> {
  const plain = { ...input, start: plainStart(input.start) }
  const node = yield* Effect.mapError(Effect.fromResult(Setting.resolve(nodeSettings, plain)), invalid)
  const limits = yield* Effect.mapError(
    Effect.fromResult(Setting.resolve(limitSettings, input.limits, "limits.")),
    invalid
  )
  const flaw = flawOfTiming(node)
  if (flaw !== undefined) return yield* invalid(flaw)
  yield* Effect.mapError(Effect.fromResult(resolveReplica(input, node.electionTimeout, true)), invalid)
  yield* Effect.mapError(Effect.fromResult(Setting.resolve({ ...backupSettings, ...clockSettings }, input)), invalid)
  return { ...node, limits }
})
