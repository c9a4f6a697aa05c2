/** The flags of `start` for identical replicas. The secret has no flag, because arguments are visible to all users. */
import { environmentName, platformSettings, replicaSettings, SettingText, startSettings } from "@distkv/core/internal"
import { readSecrets } from "@distkv/transport-ssh/internal"
import { Config, Effect, Option, type Redacted } from "effect"
import { type Command, Flag } from "effect/cli"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import { orUndefined, repeated, settingFlags, valued } from "../Flags.ts"

export const replicaFlags = {
  peers: repeated(
    "peers",
    SettingText.listOf(SettingText.address),
    "Found or join a cluster with the identical replicas at these addresses; a name stands for all its addresses"
  ).pipe(Flag.map((lists) => lists.flat()), orUndefined),
  expect: settingFlags(startSettings).expect,
  secretFile: orUndefined(
    valued("secret-file", SettingText.file, "The cluster's secret, from distkv secret (default: DISTKV_SECRET)")
  ),
  times: settingFlags(replicaSettings),
  platform: settingFlags(platformSettings),
  operatorTokenFile: orUndefined(
    valued(
      "operator-token-file",
      SettingText.file,
      "Use the token in this file, from distkv secret, as the operator's (default: a new one at each start)"
    )
  )
}

export type ReplicaFlags = Command.Command.Config.Infer<typeof replicaFlags>

/** The secrets in the file, or else in `DISTKV_SECRET`; undefined if there are none. */
export const findSecrets = Effect.fnUntraced(function*(
  { secretFile }: ReplicaFlags
): Effect.fn.Return<ReadonlyArray<Redacted.Redacted> | undefined, CommandFailed> {
  const name = environmentName("secret")
  const variable = yield* Effect.mapError(Config.option(Config.Redacted(name)), () => misused(`${name} cannot be read`))
  const given = secretFile === undefined ? { secret: Option.getOrUndefined(variable) } : { secretFile }
  const source = secretFile === undefined ? name : "--secret-file"
  const secrets = yield* Effect.mapError(readSecrets(given), ({ message }) => misused(`${source}: ${message}`))
  return secrets.length === 0 ? undefined : secrets
})
