/** Checks the options of a server and reads its secrets, before any file is changed. */
import { checkSettings, InvalidRequest, type SettingsInput } from "@distkv/core"
import { isWildcard } from "@distkv/core/internal"
import type { SshTransportOptions } from "@distkv/transport-ssh"
import { chooseListener, readSecrets } from "@distkv/transport-ssh/internal"
import { Effect, Redacted } from "effect"
import { resolve } from "node:path"
import { chooseOperatorToken } from "../access/OperatorFiles.ts"
import { etcdValueBytes } from "../options/HttpSettings.ts"
import type { LocalOptions } from "../options/LocalOptions.ts"
import type { NodeOptions, ServerOptions } from "../options/ServerConfig.ts"
import { getPath, listPaths } from "../options/SettingRow.ts"
import { settingTable } from "../options/SettingTable.ts"
import { planRedis } from "../redis/RedisPlan.ts"
import { refuseFleetingDisk } from "./FleetingDisk.ts"
import { drawPorts } from "./FreePorts.ts"
import { type HttpOptions, httpOptionsOf } from "./HttpOptions.ts"

/** Options that can be combined, with the contents of their files. A file is read once, since it may be a pipe. */
export interface NodePlan {
  readonly options: NodeOptions
  readonly transport: SshTransportOptions
  /** Set if the node serves a local socket. */
  readonly local?: LocalOptions | undefined
}

export interface ServerPlan extends NodePlan {
  readonly options: ServerOptions
  readonly http: HttpOptions
  readonly operatorToken: Redacted.Redacted
}

const startOf = ({ bootstrap, expect, join, peers }: ServerOptions): NonNullable<SettingsInput["start"]> => {
  const voters = expect === undefined ? {} : { expect }
  if (peers !== undefined) return { peers, ...voters }
  return join !== undefined ? { join, ...voters } : bootstrap === true ? "bootstrap" : "await"
}

/** The settings of the node that are given at the top of the options. */
const pickTopSettings = (options: ServerOptions): SettingsInput =>
  Object.fromEntries(
    settingTable.map(listPaths).flatMap(([nested, top]) => {
      const value = top !== undefined && nested === `settings.${top}` ? getPath(options, top) : undefined
      return value === undefined ? [] : [[top, value]]
    })
  )

/** The settings of the node itself. Members tell each other its HTTP address, if it has one. */
export const settingsOf = (options: ServerOptions, http?: string): SettingsInput => ({
  nodeId: options.nodeId,
  start: startOf(options),
  advertise: options.advertise,
  http,
  electionTimeout: options.electionTimeout,
  heartbeat: options.heartbeat,
  clockDrift: options.clockDrift,
  ...pickTopSettings(options),
  ...options.settings,
  ...(options.etcd === true && {
    limits: { ...options.settings?.limits, valueBytes: options.settings?.limits?.valueBytes ?? etcdValueBytes }
  })
})

/** The reason why these ways to start cannot be combined; undefined if they can. */
const findConflict = ({ bootstrap, expect, join, peers, settings }: ServerOptions): string | undefined => {
  if (bootstrap === true && join !== undefined) {
    return "bootstrap creates a cluster, and join enters an existing one: set only one of them"
  }
  if ((peers !== undefined || expect !== undefined) && settings?.start !== undefined) {
    return "settings.start replaces peers and expect: set only one of them"
  }
  if (peers === undefined) return expect !== undefined && join === undefined ? "expect needs peers or join" : undefined
  return bootstrap === true || join !== undefined ? "peers replace bootstrap and join: set only one of them" : undefined
}

/** The first of the settings that only a replica has; undefined if there is none. */
const findReplicaSetting = (
  { ephemeral, forgetAfter, replaceAfter, start, voter, zone }: SettingsInput
): string | undefined => {
  if (typeof start === "object" && "peers" in start) return "peers"
  if (voter === false) return "voter"
  const given = { expect: typeof start === "object" ? start.expect : undefined, replaceAfter, forgetAfter }
  return Object.entries({ ...given, ephemeral, zone }).find(([, value]) => value != null && value !== false)?.[0]
}

const listPeers = ({ start }: SettingsInput): ReadonlyArray<string> =>
  typeof start !== "object" ? [] : "peers" in start ? start.peers : start.join

/** True for a node that finds its way into a cluster with an empty directory, so that its data can be set aside. */
export const mayBeOutdated = ({ options, transport }: NodePlan): boolean =>
  options.storage?.lock === undefined &&
  (options.backup !== undefined || (transport.secret !== undefined && listPeers(settingsOf(options)).length > 0))

/** Any other value is left for the checks to refuse. */
const isPath = (value: unknown): value is string => typeof value === "string" && value !== ""

/** All parts of a node must use one directory, even if the process changes its working directory during the start. */
const fixPaths = <Options extends NodeOptions>(options: Options): Options => ({
  ...options,
  ...(isPath(options.dataDir) && { dataDir: resolve(options.dataDir) }),
  ...(isPath(options.markFile) && { markFile: resolve(options.markFile) })
})

export const planNode = Effect.fnUntraced(function*(
  asked: NodeOptions
): Effect.fn.Return<NodePlan & { readonly secrets: ReadonlyArray<Redacted.Redacted> }, InvalidRequest> {
  const options = fixPaths(asked)
  if (typeof (options.thread ?? false) !== "boolean") {
    return yield* new InvalidRequest({ message: "thread must be true or false" })
  }
  const conflict = findConflict(options)
  if (conflict !== undefined) return yield* new InvalidRequest({ message: conflict })
  const settings = settingsOf(options)
  yield* checkSettings(settings)
  const idle = (["backupInterval", "backupKeep", "takeoverAfter"] as const).find((name) => settings[name] !== undefined)
  if (idle !== undefined && options.backup === undefined) {
    return yield* new InvalidRequest({ message: `the setting ${idle} needs backup, the URL of a bucket` })
  }
  const { secret = options.secret, secretFile = options.secretFile, ...given } = options.transport ?? {}
  const secrets = yield* readSecrets({ secret, secretFile })
  const hasSecret = secrets.length > 0
  const unusable = hasSecret
    ? undefined
    : findReplicaSetting(options.backup === undefined ? settings : { ...settings, ephemeral: false })
  if (unusable !== undefined) {
    const message = `the setting ${unusable} needs a secret or a secretFile: make a secret with distkv secret`
    return yield* new InvalidRequest({ message })
  }
  // Without a secret, a node listens on loopback unless it is told otherwise.
  const peers = hasSecret ? listPeers(settings) : []
  const transport: SshTransportOptions = {
    dataDir: options.dataDir,
    ...(options.raft ?? { ...chooseListener(peers), ...(given.host !== undefined && { dualStack: false }) }),
    ...(hasSecret && { secret: secrets }),
    advertise: settings.advertise,
    trust: options.trust,
    ...(options.cluster !== undefined && { cluster: options.cluster }),
    ...given
  }
  const { advertise, host = "127.0.0.1" } = transport
  if (hasSecret && isWildcard(host) && advertise == null && peers.length === 0) {
    const message = `to listen on all interfaces (${host}), set advertise, or start with peers or join`
    return yield* new InvalidRequest({ message })
  }
  if (isPath(options.dataDir)) yield* refuseFleetingDisk(options.dataDir, settings)
  const redis = yield* planRedis(options)
  if (redis === null) return { options, transport, secrets }
  const password = redis.password && Redacted.value(redis.password)
  if (secrets.some((one) => Redacted.value(one) === password)) {
    const message = "redis.password is the cluster's secret, which must not cross the network: choose another password"
    return yield* new InvalidRequest({ message })
  }
  // The node that follows an outdated one must have the same URL.
  const mustDraw = redis.port === 0 && mayBeOutdated({ options, transport })
  const [port] = mustDraw ? (yield* drawPorts(redis.host, 1)) ?? [0] : [redis.port]
  return { options: { ...options, redis: { ...redis, port } }, transport, secrets }
})

export const planServer = Effect.fnUntraced(function*(
  asked: ServerOptions
): Effect.fn.Return<ServerPlan, InvalidRequest> {
  const { options: planned, secrets, transport } = yield* planNode(asked)
  const options: ServerOptions = planned
  const operatorToken = yield* chooseOperatorToken(options.operatorTokenFile, secrets)
  return { options, http: yield* httpOptionsOf(options), transport, operatorToken }
})
