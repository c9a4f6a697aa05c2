/** `start` and `demo`: the commands that run nodes. Their code is loaded only when they run. */
import type { HostPort } from "@distkv/core"
import {
  backupSettings,
  clockSettings,
  flawOfTiming,
  isLoopback,
  nodeSettings,
  SettingText
} from "@distkv/core/internal"
import { lmdbSettings } from "@distkv/storage-lmdb/internal"
import { sshSettings } from "@distkv/transport-ssh/internal"
import { Effect, type Redacted, String } from "effect"
import { Command, Flag } from "effect/cli"
import { redisSettings } from "../../redis/RedisSettings.ts"
import { passwordSettings } from "../../redis/UserPassword.ts"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import { choice, count, dataDir, Json, orUndefined, repeated, settingFlags, toggle, valued } from "../Flags.ts"
import { listenerFlags, listenerOptions } from "../node/ListenerFlags.ts"
import { findSecrets, replicaFlags } from "../node/ReplicaFlags.ts"
import { traceFlags } from "../node/TraceSettings.ts"

/** A refusal here repeats the text. So one that may have a password is left to the node, which does not. */
const bucketUrl = SettingText.restricted(
  { ...SettingText.text, metavar: "url" },
  "s3://bucket/prefix or file:///path",
  (text) => /^(s3|file):|@/.test(text)
)

const levels = { debug: "Debug", info: "Info", warn: "Warn", error: "Error", none: "None" } as const

const logLevel = choice(
  "log-level",
  ["debug", "info", "warn", "error", "none"],
  "The lowest severity to log (default: info)"
).pipe(Flag.map((word) => levels[word]), Flag.withDefault(levels.info))

const logFormat = choice("log-format", ["text", "json"], "The format of log lines (default: text)").pipe(
  Flag.withDefault("text")
)

/** The address to listen on. An application that embeds a node can have a URL in `DISTKV_HTTP`. */
export const listenHttp: SettingText.Notation<HostPort> = {
  ...SettingText.hostPort,
  parse: (text) => SettingText.hostPort.parse(text.trim().replace(/^http:\/\//i, "").replace(/\/$/, ""))
}

const passwordFlag = ({ flag, name, text }: typeof passwordSettings.password) =>
  orUndefined(valued(String.kebabCase(name), text, flag))

export const startFlags = {
  dataDir,
  replica: replicaFlags,
  raft: orUndefined(valued(
    "raft",
    SettingText.hostPort,
    "The address to listen on for other nodes, over SSH (default: 127.0.0.1:12000; 0.0.0.0:12000 with a secret and " +
      "peers on other machines)"
  )),
  http: valued(
    "http",
    listenHttp,
    "The address to listen on for clients, over HTTP (default: 127.0.0.1:11000)"
  ).pipe(Flag.withDefault({ host: "127.0.0.1", port: 11000 })),
  listener: listenerFlags,
  redis: orUndefined(
    valued("redis", SettingText.hostPort, "Also serve Redis' protocol at this address, such as 127.0.0.1:6379")
  ),
  redisSettings: {
    password: passwordFlag(passwordSettings.password),
    passwordFile: passwordFlag(passwordSettings.passwordFile),
    ...settingFlags(redisSettings)
  },
  bootstrap: toggle(
    "bootstrap",
    "Create a new cluster with this node as its only member; requires a new data directory"
  ),
  bootstrapIfNew: toggle(
    "bootstrap-if-new",
    "Like --bootstrap, but ignored once the directory belongs to a node, so that a single node can restart with it"
  ),
  join: orUndefined(
    repeated(
      "join",
      SettingText.address,
      "Join the cluster of the member at this address, retrying until it admits this node; with a secret, like " +
        "--peers, but never found one"
    )
  ),
  trustLoopback: toggle("trust-loopback", "If --http is a loopback address, let callers without a token act as admin"),
  rateLimit: count("rate-limit", 1, "The most requests per second of each token or SSH key (default: no limit)"),
  settings: settingFlags({ ...nodeSettings, ...clockSettings }),
  backup: orUndefined(valued(
    "backup",
    bucketUrl,
    "Back up continuously to s3://bucket/prefix or file:///path, and let empty replicas start from there"
  )),
  backupTimes: settingFlags(backupSettings),
  transport: settingFlags(sshSettings),
  storage: settingFlags(lmdbSettings),
  readyFile: orUndefined(
    valued(
      "ready-file",
      SettingText.file,
      "Write the node's addresses to this file, as JSON, once it is listening"
    )
  ),
  traces: traceFlags,
  logLevel,
  logFormat
}

const checkHttp = ({ host }: HostPort): Effect.Effect<void, CommandFailed> =>
  isLoopback(host)
    ? Effect.void
    : Effect.fail(
      misused(`--http must be a loopback address, not ${host}: a demo runs on one machine`)
    )

/** Checks combinations of flags. */
export const checkFlags = Effect.fnUntraced(function*(
  flags: Command.Command.Config.Infer<typeof startFlags>,
  hasSecret: boolean
): Effect.fn.Return<void, CommandFailed> {
  if (flags.bootstrap && flags.join !== undefined) {
    return yield* misused("--bootstrap and --join cannot be used together")
  }
  const { peers, times } = flags.replica
  if (peers !== undefined && (flags.bootstrap || flags.join !== undefined)) {
    return yield* misused("--peers replaces --bootstrap and --join: use only one of them")
  }
  if (peers !== undefined && !hasSecret) {
    return yield* misused("--peers needs a secret: make one with distkv secret, and set DISTKV_SECRET or --secret-file")
  }
  if (!hasSecret && (times.replaceAfter !== undefined || times.forgetAfter !== undefined)) {
    return yield* misused("--replace-after and --forget-after are for replicas, which need a secret")
  }
  if (flags.redis === undefined && Object.values(flags.redisSettings).some((value) => value !== undefined)) {
    return yield* misused(
      "--redis-max-memory, --redis-policy and the other flags that begin with --redis- need --redis"
    )
  }
  yield* listenerOptions(flags.http, flags.listener)
  const findsItself = hasSecret && !flags.bootstrap
  if (["0.0.0.0", "::"].includes(flags.raft?.host ?? "") && flags.settings.advertise === undefined && !findsItself) {
    return yield* misused(
      "to listen on all interfaces, add --advertise HOST:PORT with the address at which other nodes reach this one"
    )
  }
  const flaw = flawOfTiming(flags.settings, { electionTimeout: "--election-timeout", heartbeat: "--heartbeat" })
  if (flaw !== undefined) return yield* misused(flaw)
})

export const startCommand = Command.make("start", startFlags, (given) =>
  Effect.gen(function*() {
    const flags = { ...given, bootstrap: given.bootstrap || given.bootstrapIfNew }
    const secrets = yield* findSecrets(flags.replica)
    yield* checkFlags(flags, secrets !== undefined)
    const { start } = yield* Effect.promise(() => import("../node/start.ts"))
    yield* start({ ...flags, secrets, json: yield* Json })
  })).pipe(
    Command.withDescription("Run a node until it is stopped"),
    Command.withExamples([
      {
        command: "distkv start --secret-file secret --peers kv:12000 --expect 3",
        description: "Run one of several identical replicas, which the name kv stands for"
      },
      { command: "distkv start --data-dir n1 --bootstrap", description: "Create a cluster of one node" }
    ])
  )

/** The arguments of `start`. */
export type StartFlags = Command.Command.Config.Infer<typeof startFlags> & {
  readonly secrets: ReadonlyArray<Redacted.Redacted> | undefined
  readonly json: boolean
}

const demoFlags = {
  nodes: count("nodes", 1, "The number of nodes (default: as in the last run, or 3)"),
  dir: valued("dir", SettingText.directory, "The directory for the demo's data (default: ./demo)").pipe(
    Flag.withDefault("./demo")
  ),
  http: orUndefined(
    valued(
      "http",
      SettingText.hostPort,
      "The first node's HTTP address (default: 127.0.0.1:11000); the other nodes use the next ports"
    )
  ),
  raft: orUndefined(
    valued(
      "raft",
      SettingText.hostPort,
      "The first node's SSH address (default: 127.0.0.1:12000); the other nodes use the next ports"
    )
  )
}

export const demoCommand = Command.make("demo", demoFlags, (flags) =>
  Effect.gen(function*() {
    if (flags.http !== undefined) yield* checkHttp(flags.http)
    if (flags.raft !== undefined && !isLoopback(flags.raft.host)) {
      return yield* misused(`--raft must be a loopback address, not ${flags.raft.host}: a demo runs on one machine`)
    }
    const { demo } = yield* Effect.promise(() => import("../demo/demo.ts"))
    yield* demo({ ...flags, json: yield* Json })
  })).pipe(
    Command.withDescription(
      "Run a whole cluster on this machine, with a process for each node; its data is kept for the next run"
    )
  )

/** The arguments of `demo`. */
export type DemoFlags = Command.Command.Config.Infer<typeof demoFlags> & { readonly json: boolean }
