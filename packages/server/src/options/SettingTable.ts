/**
 * Every setting of a node that has a flag or a variable. The flags, the readers of variables, their checks, the names
 * that `open` accepts and the reference all derive from this list.
 *
 * Processes of different versions compare the paths when they share a directory, so a path must not change.
 *
 * Each way of starting has its own defaults. `VariableChecks.ts` judges the variables that it does not use.
 */
import {
  backupSettings,
  clockSettings,
  defaultDataDir,
  environmentName,
  limitSettings,
  nodeSettings,
  platformSettings,
  replicaSettings,
  SettingText,
  startSettings
} from "@distkv/core/internal"
import { lmdbSettings } from "@distkv/storage-lmdb/internal"
import { sshSettings } from "@distkv/transport-ssh/internal"
import { Struct } from "effect"
import { etcdSettings, httpLimits } from "./HttpSettings.ts"
import { advertisedHttp, bucketUrl, collectorUrl, listenHttp, ratio } from "./Notations.ts"
import { redisSettings } from "./RedisSettings.ts"
import { type Definition, type SettingRow, toRows, type Way, ways } from "./SettingRow.ts"

const { address, directory, duration, file, hostPort, listOf, oneOf, text, toggle, wholeFrom } = SettingText

type Definitions = Readonly<Record<string, Definition>>

const except = (...others: ReadonlyArray<Way>): ReadonlyArray<Way> => ways.filter((way) => !others.includes(way))

/** `DistKvLayer` is only the store, and serves no protocol. */
const ofServers = (): Partial<Definition> => ({ ways: except("DistKvLayer.config") })

export const defaultTraceRatio = 0.01

const cluster: Definitions = {
  dataDir: { text: directory, isCritical: true, flag: `The node's data directory (default: ${defaultDataDir})` },
  peers: {
    text: listOf(address),
    repeats: true,
    isCritical: true,
    flag: "Found or join a cluster with the identical replicas at these addresses; a name stands for all its addresses"
  },
  expect: startSettings.expect,
  // It has no flag, because arguments are visible to all users.
  secret: { text, alias: "transport.secret", isSecret: true, isCritical: true },
  secretFile: {
    text: file,
    alias: "transport.secretFile",
    flag: "The cluster's secret, from distkv secret (default: DISTKV_SECRET)"
  },
  bootstrap: {
    text: toggle,
    flag: "Create a new cluster with this node as its only member; requires a new data directory",
    runFlag: "Let a new directory become a cluster of one (default without --peers and --join)"
  },
  join: {
    text: listOf(address),
    repeats: true,
    flag: "Join the cluster of the member at this address, retrying until it admits this node; with a secret, like " +
      "--peers, but never found one"
  },
  raft: {
    text: hostPort,
    flag: "The address to listen on for other nodes, over SSH (default: 127.0.0.1:12000; 0.0.0.0:12000 with a secret " +
      "and peers on other machines)",
    runFlag: "The address to listen on for other nodes, over SSH (default: port 12000 with --peers or --join, as for " +
      "start; otherwise any free port on loopback)"
  },
  backup: {
    text: bucketUrl,
    isCritical: true,
    flag: "Back up continuously to s3://bucket/prefix or file:///path, and let empty replicas start from there"
  }
}

const listeners: Definitions = {
  http: {
    text: listenHttp,
    flag: "The address to listen on for clients, over HTTP (default: 127.0.0.1:11000)",
    runFlag: "Also serve HTTP at this address, such as 127.0.0.1:11000"
  },
  insecureHttp: { text: toggle, flag: "Serve other machines without TLS, because a proxy terminates it" },
  advertiseHttp: {
    text: advertisedHttp,
    needs: "http",
    flag: "The URL at which clients reach this node (default: from --http, or for all interfaces, from --advertise)"
  },
  operatorTokenFile: {
    text: file,
    needs: "http",
    flag: "Use the token in this file, from distkv secret, as the operator's (default: a new one at each start)"
  },
  trustLoopback: { text: toggle, flag: "If --http is a loopback address, let callers without a token act as admin" },
  rateLimit: { text: wholeFrom(1), flag: "The most requests per second of each token or SSH key (default: no limit)" },
  etcd: { text: toggle, needs: "http", flag: "Also serve etcd's v3 protocol, gRPC and JSON, on the HTTP port" },
  etcdProgressInterval: { ...etcdSettings.etcdProgressInterval, needs: "etcd" },
  redis: {
    text: hostPort,
    flag: "Also serve the Redis protocol at this address, such as 127.0.0.1:6379",
    runFlag: "The address for Redis clients (default: 127.0.0.1:6379)"
  },
  insecureRedis: {
    text: toggle,
    flag: "With --redis: serve the Redis protocol without TLS, also to other machines; clients need a password"
  }
}

/** They are not among `redisSettings`, because the check of those quotes a wrong value. */
const redisPassword: Definitions = {
  password: {
    text: { ...text, metavar: "password" },
    name: "redisPassword",
    isSecret: true,
    isCritical: true,
    flag: "With --redis: the password of Redis clients. Prefer the variable or the file, since all users see arguments"
  },
  passwordFile: {
    text: file,
    name: "redisPasswordFile",
    isCritical: true,
    flag: "With --redis: a file with that password"
  }
}

const tls: Definitions = {
  certFile: {
    text: file,
    name: "tlsCert",
    isCritical: true,
    flag: "Serve HTTPS with this certificate chain, in PEM; reloaded when it changes"
  },
  keyFile: { text: file, name: "tlsKey", flag: "The private key of --tls-cert, in PEM" },
  clientCaFile: {
    text: file,
    name: "tlsClientCa",
    flag: "Accept client certificates of these authorities; the common name selects the token of that name"
  },
  clientRole: {
    text: oneOf("read", "write", "admin"),
    name: "tlsClientRole",
    flag: "Give this role to each certificate of --tls-client-ca whose common name is not that of a token"
  }
}

/** What the code around a node does. See `ProcessOptions`. */
const surroundings: Definitions = {
  bootstrapIfNew: {
    text: toggle,
    ways,
    flag:
      "Like --bootstrap, but ignored once the directory belongs to a node, so that a single node can restart with it",
    runFlag: "The same as --bootstrap, which run ignores once the directory has a node"
  },
  shared: { text: toggle, ways: ["distkv run", "distkv/register"] },
  shutdownTimeout: {
    text: duration,
    ways: ["distkv run", "distkv/register"],
    flag: "How long after a stop signal a voter stays for the commands of other replicas that stop too " +
      "(default: no limit; 30s with --ephemeral)"
  },
  readyFile: { text: file, flag: "Write the node's addresses to this file, as JSON, once it is listening" },
  otlpEndpoint: {
    text: collectorUrl,
    flag:
      "Send traces to the OTLP/HTTP collector at this base URL (default: OTEL_EXPORTER_OTLP_ENDPOINT, or no tracing)"
  },
  traceSample: {
    text: ratio,
    flag: `The fraction of requests to trace, unless their traceparent header decides (default: ${defaultTraceRatio})`
  },
  logLevel: {
    text: oneOf("debug", "info", "warn", "error", "none"),
    ways,
    flag: "The lowest severity to log (default: info)"
  },
  logFormat: { text: oneOf("text", "json"), flag: "The format of log lines (default: text)" }
}

/** A row comes after the row that it needs, and after the one whose value it extends. */
export const settingTable: ReadonlyArray<SettingRow> = [
  ...toRows("", cluster),
  ...toRows("", { ...backupSettings, ...replicaSettings, ...platformSettings }, (key) => ({
    alias: `settings.${key}`
  })),
  ...toRows("", listeners, ofServers),
  ...toRows("redis.", { ...redisPassword, ...redisSettings }, ofServers),
  ...toRows("tls.", tls, ofServers),
  ...toRows("httpLimits.", httpLimits, () => ({ ...ofServers(), needs: "http" })),
  // A server announces the address of its own listener as `http`. The settings with a flag are also options at the top.
  ...toRows("settings.", { ...Struct.omit(nodeSettings, ["http"]), ...clockSettings })
    .map((row) => row.flag === undefined ? row : { ...row, alias: row.name }),
  ...toRows("settings.limits.", limitSettings, () => ({ within: ["limits"] })),
  ...toRows("transport.", {
    ...sshSettings,
    trust: { ...sshSettings.trust, alias: "trust" },
    cluster: { ...sshSettings.cluster, alias: "cluster", isCritical: true }
  }),
  ...toRows("storage.", {
    ...lmdbSettings,
    markFile: { ...lmdbSettings.markFile, alias: "markFile" },
    reserveBytes: { ...lmdbSettings.reserveBytes, alias: "diskReserveBytes" },
    containerMemory: { ...lmdbSettings.containerMemory, alias: "containerMemory" }
  }),
  ...toRows("process.", surroundings, () => ({ ways: except("DistKvLayer.config", "distkv/register") }))
]

export const rowsByVariable: ReadonlyMap<string, SettingRow> = new Map(settingTable.map((row) => [row.variable, row]))

/** The variables of the commands that call a node. */
export const connectionVariables: ReadonlyArray<string> =
  "endpoint token tokenFile caFile certFile keyFile sshKey sshKnownHosts sshHostKey timeout json"
    .split(" ").map((name) => environmentName(name))

/** The settings that one way of starting honours. */
export const listRows = (way: Way): ReadonlyArray<SettingRow> => settingTable.filter((row) => row.ways.includes(way))
