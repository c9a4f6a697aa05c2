/** The flags of `start` and `run`, made from the table of settings, and the checks of their combinations. */
import { flawOfTiming, isWildcard } from "@distkv/core/internal"
import { readSecrets } from "@distkv/transport-ssh/internal"
import { Effect, type Redacted } from "effect"
import { Flag } from "effect/cli"
import { flawOfClientRole, flawOfExposure } from "../../http/listener/Exposure.ts"
import {
  assembleOptions,
  type ConfiguredOptions,
  readValues,
  type SettingValues
} from "../../options/ConfiguredOptions.ts"
import type { SettingRow } from "../../options/SettingRow.ts"
import { listRows } from "../../options/SettingTable.ts"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import { orUndefined, repeated, valued } from "../Flags.ts"

type NodeCommand = "distkv start" | "distkv run"

/** The options of a command, with the secrets in place of their file. */
export interface CommandOptions extends ConfiguredOptions {
  readonly secret?: ReadonlyArray<Redacted.Redacted> | undefined
}

const toFlag = ({ flagName, repeats, text }: SettingRow, help: string): Flag.Flag<unknown> =>
  repeats === true ? Flag.map(repeated(flagName, text, help), (lists) => lists.flat()) : valued(flagName, text, help)

/** The flags by the paths of their rows. Each falls back on its variable. */
export const makeNodeFlags = (command: NodeCommand): Readonly<Record<string, Flag.Flag<unknown>>> =>
  Object.fromEntries(
    listRows(command).flatMap((row) => {
      const help = command === "distkv run" ? row.runFlag ?? row.flag : row.flag
      return help === undefined ? [] : [[row.path, orUndefined(toFlag(row, help))]]
    })
  )

const findListenerFlaw = ({ advertiseHttp, http, insecureHttp, tls }: CommandOptions): string | undefined => {
  if ((tls?.certFile === undefined) !== (tls?.keyFile === undefined)) {
    return "--tls-cert and --tls-key must be used together"
  }
  if (tls !== undefined && tls.certFile === undefined) {
    return tls.clientCaFile === undefined ? flawOfClientRole : "--tls-client-ca needs --tls-cert and --tls-key"
  }
  return flawOfExposure({ host: http?.host, tls, insecure: insecureHttp, advertise: advertiseHttp })
}

const findClusterFlaw = (
  { bootstrap = false, forgetAfter, join, peers, raft, replaceAfter, secret, settings = {} }: CommandOptions
): string | undefined => {
  if (bootstrap && join !== undefined) return "--bootstrap and --join cannot be used together"
  if (peers !== undefined && (bootstrap || join !== undefined)) {
    return "--peers replaces --bootstrap and --join: use only one of them"
  }
  if (peers !== undefined && secret === undefined) {
    return "--peers needs a secret: make one with distkv secret, and set DISTKV_SECRET or --secret-file"
  }
  if (secret === undefined && (replaceAfter ?? forgetAfter) !== undefined) {
    return "--replace-after and --forget-after are for replicas, which need a secret"
  }
  const findsItself = secret !== undefined && !bootstrap
  if (raft !== undefined && isWildcard(raft.host) && settings.advertise === undefined && !findsItself) {
    return "to listen on all interfaces, add --advertise HOST:PORT with the address at which other nodes reach this one"
  }
  return flawOfTiming(settings, { electionTimeout: "--election-timeout", heartbeat: "--heartbeat" })
}

/** `start` serves Redis, and `run` serves HTTP, only if it is given an address. */
const findMissingAddress = (command: NodeCommand, options: CommandOptions): string | undefined => {
  const { advertiseHttp, etcd, http, operatorTokenFile, redis } = options
  if (command === "distkv start") {
    return redis !== undefined && redis.port === undefined
      ? "--redis-max-memory, --redis-policy and the other flags that begin with --redis- need --redis"
      : undefined
  }
  const forHttp = { etcd, "advertise-http": advertiseHttp, "operator-token-file": operatorTokenFile }
  const [idle] = Object.entries(forHttp).find(([, value]) => http === undefined && Boolean(value)) ?? []
  return idle && `--${idle} needs --http, since run serves no HTTP without it`
}

/** Adds the settings that have only a variable to those of the flags, reads the secrets, and checks the whole. */
export const readCommandOptions = Effect.fnUntraced(function*(
  command: NodeCommand,
  flags: SettingValues
): Effect.fn.Return<CommandOptions, CommandFailed> {
  const variables = yield* Effect.mapError(
    readValues(listRows(command).filter(({ flag }) => flag === undefined)),
    ({ cause }) => misused(cause.message)
  )
  const { secret, secretFile, ...rest } = assembleOptions({ ...variables, ...flags })
  const secrets = yield* Effect.mapError(
    readSecrets({ secret, secretFile }),
    ({ message }) => misused(`${secretFile === undefined ? "DISTKV_SECRET" : "--secret-file"}: ${message}`)
  )
  const options: CommandOptions = { ...rest, ...(secrets.length > 0 && { secret: secrets }) }
  const flaw = findClusterFlaw(options) ?? findListenerFlaw(options) ?? findMissingAddress(command, options)
  return flaw === undefined ? options : yield* misused(flaw)
})
