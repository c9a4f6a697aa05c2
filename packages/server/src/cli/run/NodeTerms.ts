/**
 * The options of the node of `run`. They have the form of those of `open`, and are plain data, so that other users of
 * the directory can compare them with their own, and run the node with them after a takeover.
 */
import { Effect, Predicate, Redacted } from "effect"
import { anchorPaths, decodeTerms, encodeTerms } from "../../local/Terms.ts"
import type { Listen, ServerOptions } from "../../options/ServerConfig.ts"
import { readUserPassword } from "../../redis/UserPassword.ts"
import type { RunFlags } from "../commands/RunCommand.ts"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import { listenerOptions } from "../node/ListenerFlags.ts"
import { readVariableSettings } from "../node/VariableSettings.ts"

type Address = Pick<Listen, "port"> & { readonly host?: string | undefined }

export interface NodeTerms extends Omit<ServerOptions, "dataDir" | "http" | "raft" | "thread"> {
  readonly http?: boolean | Address | undefined
  readonly raft?: Address | undefined
}

const loopback = "127.0.0.1"

/** A switch that is off was not given, and so accepts what a running node has. */
const ifOn = (isOn: boolean | undefined): true | undefined => isOn === true ? true : undefined

const readListeners = Effect.fnUntraced(function*(
  { http, listener, replica: { operatorTokenFile } }: RunFlags
): Effect.fn.Return<NodeTerms, CommandFailed> {
  const { etcd, insecureHttp, insecureRedis, tls, ...rest } = yield* listenerOptions(
    http ?? { host: loopback, port: 0 },
    listener
  )
  const forBoth = { tls, insecureHttp: ifOn(insecureHttp), insecureRedis: ifOn(insecureRedis) }
  if (http !== undefined) return { ...forBoth, ...rest, http, etcd: ifOn(etcd), operatorTokenFile }
  const forHttp = { etcd: ifOn(etcd), "advertise-http": rest.advertiseHttp, "operator-token-file": operatorTokenFile }
  const [idle] = Object.entries(forHttp).find(([, value]) => value !== undefined) ?? []
  return idle === undefined ? forBoth : yield* misused(`--${idle} needs --http, since run serves no HTTP without it`)
})

export const readTerms = Effect.fnUntraced(function*(flags: RunFlags): Effect.fn.Return<NodeTerms, CommandFailed> {
  const { settings, storage, transport } = yield* readVariableSettings
  const { expect, peers, platform, times } = flags.replica
  const { passwordFile: _, ...redis } = flags.redisSettings
  const password = yield* Effect.mapError(readUserPassword(flags.redisSettings), ({ message }) => misused(message))
  const terms: NodeTerms = {
    ...yield* readListeners(flags),
    ...times,
    ...platform,
    ...flags.backupTimes,
    peers,
    expect,
    join: flags.join,
    bootstrap: ifOn(flags.bootstrap),
    secret: flags.secrets?.map(Redacted.value),
    backup: flags.backup,
    raft: flags.raft,
    redis: { ...flags.redis, ...redis, password: password && Redacted.value(password) },
    trustLoopback: ifOn(flags.trustLoopback),
    rateLimit: flags.rateLimit,
    settings: { ...settings, ...flags.settings },
    transport: { ...transport, ...flags.transport },
    storage: anchorPaths({ ...storage, ...flags.storage }, process.cwd())
  }
  return decodeTerms(encodeTerms(anchorPaths(terms, process.cwd())))
})

/** The addresses at which the node looks for its cluster. Empty for a node that starts alone. */
const listPeers = ({ join, peers, settings }: NodeTerms): ReadonlyArray<string> => {
  const start = settings?.start
  return typeof start !== "object" ? peers ?? join ?? [] : "peers" in start ? start.peers : start.join
}

/** True if a new directory becomes a cluster of one, although a secret suggests that peers were forgotten. */
export const foundsUnasked = (terms: NodeTerms): boolean =>
  terms.secret !== undefined && listPeers(terms).length === 0 &&
  (terms.bootstrap ?? terms.settings?.start) === undefined

/** A node without peers founds its own store, and needs no fixed port. `redisPort` replaces a port 0. */
export const toOptions = (terms: NodeTerms, dataDir: string, redisPort: number | undefined): ServerOptions => {
  const { http, raft, redis, ...rest } = terms
  const isAlone = listPeers(terms).length === 0
  return {
    ...rest,
    dataDir,
    // Nothing else runs on this thread.
    thread: false,
    bootstrap: rest.bootstrap ?? isAlone,
    http: typeof http === "object" ? { host: http.host ?? loopback, port: http.port } : undefined,
    redis: Predicate.isObject(redis) && redis.port === 0 ? { ...redis, port: redisPort ?? 0 } : redis,
    transport: { ...rest.transport, ...raft ?? (isAlone && { port: 0 }) }
  }
}

/** Such as "single node in ./raft". A lone node that others have joined since is told by its number of members. */
export const describeStore = (terms: NodeTerms, dataDir: string, members: number = 1): string => {
  const peers = listPeers(terms)
  const lone = members > 1 ? `one of ${members} nodes` : "single node"
  const bucket = typeof terms.backup === "object" ? terms.backup.url : terms.backup
  return `${peers.length > 0 ? `replica of ${peers.join(", ")}` : lone} in ${dataDir}` +
    (bucket === undefined ? "" : `, with the bucket ${bucket}`)
}
