/** The settings of `distkv start` that have an environment variable and no flag. */
import { limitSettings, nodeSettings, readSettings, type Setting } from "@distkv/core/internal"
import { lmdbSettings } from "@distkv/storage-lmdb/internal"
import { sshSettings } from "@distkv/transport-ssh/internal"
import { Effect, Record } from "effect"
import type { ServerOptions } from "../../options/ServerConfig.ts"
import { type CommandFailed, misused } from "../ExitStatus.ts"

const withoutFlags = <Settings extends Setting.Table>(settings: Settings): Settings =>
  Record.filter(settings, ({ flag }) => flag === undefined) as Settings

type VariableSettings = { readonly [Part in "settings" | "transport" | "storage"]: NonNullable<ServerOptions[Part]> }

/** `DISTKV_START`, `DISTKV_CHECKPOINT_INTERVAL`, `DISTKV_LIMITS_VALUE_BYTES` and so on. */
export const readVariableSettings: Effect.Effect<VariableSettings, CommandFailed> = Effect.gen(function*() {
  // `DISTKV_HTTP` is the address to listen on here: the flag reads it.
  const { http: _, ...node } = withoutFlags(nodeSettings)
  return {
    settings: { ...(yield* readSettings(node)), limits: yield* readSettings(limitSettings, "limits") },
    transport: yield* readSettings(withoutFlags(sshSettings)),
    storage: yield* readSettings(withoutFlags(lmdbSettings))
  }
}).pipe(Effect.mapError((error) => misused(error.cause.message)))
