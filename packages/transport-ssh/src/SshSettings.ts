/** The settings of the SSH transport of one node. All but the directory have defaults. */
import { defaultSettings, type HostPort, InvalidRequest, type Rights, type Timing } from "@distkv/core"
import {
  defaultDataDir,
  flawOfTiming,
  isLoopback,
  isWildcard,
  labelSetting,
  maxTimerMs,
  nodeSettings,
  parseHostPort,
  readSettings,
  Setting,
  SettingText,
  startSettings
} from "@distkv/core/internal"
import { Config, ConfigProvider, Effect, Redacted, Schema } from "effect"
import type { Duplex } from "node:stream"
import type { NewKeyType } from "./keys/OwnKey.ts"
import type { SecretOptions } from "./secrets/Secrets.ts"
import { ticksPerTimeout } from "./wire/Pings.ts"

/** Which keys a node accepts: only those in its `authorized.keys` (`file`), or also those of cluster members. */
export type Trust = "file" | "members"

/** Settings that `distkv start` has too, as flags and as environment variables. */
export const sshSettings = {
  /** Which keys are accepted. Default: `file`. With a secret it is always `members`. */
  trust: Setting.define({
    value: Schema.Literals(["file", "members"]),
    default: "file",
    text: SettingText.oneOf("file", "members"),
    flag: "Which keys to accept: only those in authorized.keys, or also those of cluster members (default: file; " +
      "with a secret always members)"
  }),
  /** With a secret: only replicas with the same name meet, even if others have the secret too. Default: no name. */
  cluster: labelSetting("The cluster's name; only replicas with the same name and secret meet (default: none)"),
  /** The maximum number of SSH connections of keys in `authorized.clients`. Default: 256. */
  maxClients: Setting.count(256, {
    name: "sshMaxClients",
    flag: "The maximum number of SSH connections of keys in authorized.clients (default: 256)"
  })
}

const MiB = 1024 * 1024

/** Timers wait for up to twice these times. */
const longestMs = Math.floor(maxTimerMs / 2)

/** Settings for code only. */
const codeSettings = {
  /**
   * The connection to a peer is closed after this much silence, or three times as much if one side is a learner. Omit
   * this option and `heartbeat`: the transport then uses the node's settings. If only `heartbeat` is set, the
   * default is 1 s.
   */
  electionTimeout: Setting.duration({ minimum: 3, maximum: longestMs, default: defaultSettings.electionTimeout }),
  /** The first pause before a member is dialled again. If only `electionTimeout` is set, the default is 100 ms. */
  heartbeat: Setting.duration({ minimum: 1, default: defaultSettings.heartbeat }),
  /** The size of the send buffer for each peer, in bytes. Messages that do not fit are dropped. Default: 16 MiB. */
  sendBufferBytes: Setting.bytes(16 * MiB, { minimum: 8 * MiB }),
  /** How long a peer may take to authenticate and identify itself. Default: 10 s. */
  loginGrace: Setting.duration({ minimum: 1, maximum: longestMs, default: "10 seconds" }),
  /** The maximum number of unauthenticated connections. Default: 64. */
  maxUnauthenticated: Setting.count(64),
  /** The same for one source address. Default: 16. */
  maxUnauthenticatedPerSource: Setting.count(16),
  /** The number of failed authentication attempts after which a connection is closed. Default: 3. */
  maxAuthTries: Setting.count(3),
  /** The maximum number of key exchanges started per second; further ones wait. Default: 20. */
  handshakesPerSecond: Setting.count(20),
  /** How long a source address is refused after it failed to authenticate. Default: 15 s. */
  penalty: Setting.duration({ minimum: 0, default: "15 seconds" }),
  /** How often connections get new session keys. Default: 1 hour. */
  rekeyAfter: Setting.duration({ minimum: 1, default: "1 hour" }),
  /** The number of bytes after which a connection also gets new session keys. Default: 32 GiB. */
  rekeyBytes: Setting.bytes(32 * 1024 * MiB, { minimum: MiB }),
  /** How often the files of trusted keys are checked for changes, besides at each authentication. Default: 500 ms. */
  keyPollInterval: Setting.duration({ minimum: 1, default: "500 millis" })
}

const settingsTable = { ...sshSettings, ...codeSettings }

/** The options of `SshTransport.layer`. */
export interface SshTransportOptions extends Setting.Inputs<typeof settingsTable>, SecretOptions {
  /** The data directory, which holds the node's keys. They are created at the first start. */
  readonly dataDir: string
  /** The interface to listen on. Default: `127.0.0.1`. A wildcard address requires `advertise` or a secret. */
  readonly host?: string | undefined
  /**
   * With the host `0.0.0.0`, also listen on IPv6 if the machine has it. Peers are still sought at their IPv4 addresses
   * if they have any. Default: false, but true for a replica whose host is not set.
   */
  readonly dualStack?: boolean | undefined
  /** The port to listen on. Default: 0, which chooses a free port at the first start and keeps it. */
  readonly port?: number | undefined
  /** The `host:port` at which other nodes reach this one, if it differs. Port 0 means the port it listens on. */
  readonly advertise?: string | undefined
  /** The type of a newly created key. Default: `ed25519`. */
  readonly keyType?: NewKeyType | undefined
  /** The comment of a newly created key. */
  readonly comment?: string | undefined
  /**
   * Takes the tunnels that keys in `authorized.clients` open to `http:80`; `id` is the key's fingerprint. `ServerLayer`
   * sets it. Without it, that file is not read.
   */
  readonly onTunnel?: ((socket: Duplex, client: Rights & { readonly id: string }) => void) | undefined
}

/** The port of `distkv start`. Replicas use the same one, because a name gives only their hosts. */
export const defaultPort = 12000

/** The interface on which a replica with a secret listens by default: all, unless its peers are on this machine. */
const chooseHost = (peers: ReadonlyArray<string>): string => {
  const hosts = peers.map((peer) => parseHostPort(peer)?.host ?? "localhost")
  const ipv6 = hosts.filter((host) => host.includes(":"))
  if (hosts.every(isLoopback)) return hosts.length > 0 && ipv6.length === hosts.length ? "::1" : "127.0.0.1"
  return ipv6.length > 0 ? "::" : "0.0.0.0"
}

/** A name may have addresses of either IP version. */
export const chooseListener = (
  peers: ReadonlyArray<string>
): Pick<SshTransportOptions, "host" | "port" | "dualStack"> => {
  const host = chooseHost(peers)
  return { host, port: defaultPort, ...(host === "0.0.0.0" && { dualStack: true }) }
}

/** The options that are configured, under the names that `distkv start` uses. */
export const optionsConfig: Effect.Effect<SshTransportOptions, Config.ConfigError> = Effect.gen(function*() {
  const { advertise, start: startSetting } = nodeSettings
  const { dataDir = defaultDataDir, join, peers, raft, secret, secretFile, start, ...options } = yield* readSettings({
    ...sshSettings,
    peers: startSettings.peers,
    join: { text: startSettings.peers.text },
    start: startSetting,
    secret: { text: SettingText.text },
    secretFile: { text: SettingText.file },
    advertise,
    dataDir: { text: SettingText.directory },
    raft: { text: SettingText.hostPort }
  })
  const secrets = secretFile !== undefined
    ? { secretFile }
    : secret === undefined
    ? null
    : { secret: Redacted.make(secret) }
  if (peers !== undefined && secrets === null) {
    const message = "DISTKV_PEERS needs DISTKV_SECRET or DISTKV_SECRET_FILE: make a secret with distkv secret"
    return yield* Effect.fail(new Config.ConfigError(new ConfigProvider.SourceError({ message })))
  }
  const others = secrets === null ? undefined : peers ?? join ?? (typeof start === "object" ? start.join : undefined)
  const listen = raft ?? (others === undefined ? {} : chooseListener(others))
  return { ...options, ...listen, ...secrets, dataDir }
})

/** The options with their defaults. */
export interface SshSettings extends Setting.InMilliseconds<Setting.Values<typeof settingsTable>> {
  readonly dataDir: string
  readonly host: string
  readonly dualStack: boolean
  readonly port: number
  readonly advertise: HostPort | null
  readonly onTunnel: SshTransportOptions["onTunnel"]
}

/** The first problem that the checks of single settings do not find. */
const findFlaw = (settings: SshSettings, hasSecret: boolean): string | undefined => {
  const { advertise, dataDir, electionTimeoutMs: electionTimeout, heartbeatMs: heartbeat, host, port } = settings
  if (dataDir === "") return "the path of the data directory is empty"
  if (!Number.isSafeInteger(port) || port < 0 || port > 65_535) return `port must be from 0 to 65535, not ${port}`
  if (isWildcard(host) && advertise === null && !hasSecret) {
    return `to listen on all interfaces (${host}), set advertise to the address that other nodes connect to`
  }
  if (settings.cluster !== null && !hasSecret) return "cluster needs a secret: make one with distkv secret"
  if (advertise !== null && isWildcard(advertise.host)) {
    return "advertise must be an address at which other nodes reach this one, not a wildcard"
  }
  return flawOfTiming({ electionTimeout, heartbeat })
}

/** Fills in the defaults and checks everything. */
export const resolveSettings = Effect.fnUntraced(function*(
  options: SshTransportOptions
): Effect.fn.Return<SshSettings, InvalidRequest> {
  const invalid = (message: string) => new InvalidRequest({ message })
  const advertise = options.advertise === undefined ? null : parseHostPort(options.advertise) ?? null
  if (options.advertise !== undefined && advertise === null) {
    return yield* invalid(
      `advertise must be HOST:PORT, such as 127.0.0.1:12000, not ${JSON.stringify(options.advertise)}`
    )
  }
  const values = yield* Effect.mapError(Effect.fromResult(Setting.resolve(settingsTable, options)), invalid)
  const hasSecret = options.secret !== undefined || options.secretFile !== undefined
  const settings: SshSettings = {
    ...Setting.inMilliseconds(values),
    ...(hasSecret && { trust: "members" }),
    dataDir: options.dataDir,
    host: options.host ?? "127.0.0.1",
    dualStack: options.dualStack === true && options.host === "0.0.0.0",
    port: options.port ?? 0,
    advertise,
    onTunnel: options.onTunnel
  }
  const flaw = findFlaw(settings, hasSecret)
  return flaw === undefined ? settings : yield* invalid(flaw)
})

/**
 * Applies the node's election timeout and heartbeat, unless the options set their own. `difference` describes a
 * mismatch, which closes connections too early or detects a dead peer too late.
 */
export const withTiming = (
  settings: SshSettings,
  options: SshTransportOptions,
  timing: Timing | undefined
): { readonly settings: SshSettings; readonly difference: string | null } => {
  if (timing === undefined) return { settings, difference: null }
  const electionTimeoutMs = Math.round(timing.electionTimeout)
  const heartbeatMs = Math.round(timing.heartbeat)
  if (options.electionTimeout === undefined && options.heartbeat === undefined) {
    return { settings: { ...settings, electionTimeoutMs, heartbeatMs }, difference: null }
  }
  const isSame = settings.electionTimeoutMs === electionTimeoutMs && settings.heartbeatMs === heartbeatMs
  const difference = isSame
    ? null
    : `the transport's electionTimeout and heartbeat (${settings.electionTimeoutMs} and ${settings.heartbeatMs} ms) ` +
      `differ from the node's (${electionTimeoutMs} and ${heartbeatMs} ms): omit them from the transport's options`
  return { settings, difference }
}

/** How often connections are checked, in milliseconds. */
export const computeTickMs = (timing: { readonly electionTimeoutMs: number }): number =>
  timing.electionTimeoutMs / ticksPerTimeout

export const sshOptionNames: Readonly<Record<keyof SshTransportOptions, unknown>> = {
  ...sshSettings,
  host: true,
  port: true,
  electionTimeout: true,
  heartbeat: true,
  sendBufferBytes: true,
  loginGrace: true,
  maxUnauthenticated: true,
  maxUnauthenticatedPerSource: true,
  maxAuthTries: true,
  handshakesPerSecond: true,
  penalty: true,
  rekeyAfter: true,
  rekeyBytes: true,
  keyPollInterval: true,
  dataDir: true,
  advertise: true,
  secret: true,
  secretFile: true,
  keyType: true,
  comment: true,
  dualStack: true,
  onTunnel: true
}
