/** `start` and `demo`: the commands that run nodes. Their code is loaded only when they run. */
import type { HostPort } from "@distkv/core"
import { flawOfTiming, isLoopback, nodeSettings, SettingText } from "@distkv/core/internal"
import { lmdbSettings } from "@distkv/storage-lmdb/internal"
import { sshSettings } from "@distkv/transport-ssh/internal"
import { Effect } from "effect"
import { Command, Flag } from "effect/cli"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import { choice, count, dataDir, Json, orUndefined, repeated, settingFlags, toggle, valued } from "../Flags.ts"
import { listenerFlags, listenerOptions } from "../node/ListenerFlags.ts"
import { traceFlags } from "../node/TraceSettings.ts"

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
const listenHttp: SettingText.Notation<HostPort> = {
  ...SettingText.hostPort,
  parse: (text) => SettingText.hostPort.parse(text.trim().replace(/^http:\/\//i, "").replace(/\/$/, ""))
}

const startFlags = {
  dataDir,
  raft: valued(
    "raft",
    SettingText.hostPort,
    "The address to listen on for other nodes, over SSH (default: 127.0.0.1:12000)"
  ).pipe(Flag.withDefault({ host: "127.0.0.1", port: 12000 })),
  http: valued(
    "http",
    listenHttp,
    "The address to listen on for clients, over HTTP (default: 127.0.0.1:11000)"
  ).pipe(Flag.withDefault({ host: "127.0.0.1", port: 11000 })),
  listener: listenerFlags,
  bootstrap: toggle(
    "bootstrap",
    "Create a new cluster with this node as its only member; requires a new data directory"
  ),
  join: orUndefined(
    repeated(
      "join",
      SettingText.address,
      "Join the cluster of the member at this address, retrying until it admits this node"
    )
  ),
  trustLoopback: toggle("trust-loopback", "If --http is a loopback address, let callers without a token act as admin"),
  rateLimit: count("rate-limit", 1, "The most requests per second of each token or SSH key (default: no limit)"),
  settings: settingFlags(nodeSettings),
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
const checkFlags = Effect.fnUntraced(function*(
  flags: Command.Command.Config.Infer<typeof startFlags>
): Effect.fn.Return<void, CommandFailed> {
  if (flags.bootstrap && flags.join !== undefined) {
    return yield* misused("--bootstrap and --join cannot be used together")
  }
  yield* listenerOptions(flags.http, flags.listener)
  if (["0.0.0.0", "::"].includes(flags.raft.host) && flags.settings.advertise === undefined) {
    return yield* misused(
      "to listen on all interfaces, add --advertise HOST:PORT with the address at which other nodes reach this one"
    )
  }
  const flaw = flawOfTiming(flags.settings, { electionTimeout: "--election-timeout", heartbeat: "--heartbeat" })
  if (flaw !== undefined) return yield* misused(flaw)
})

export const startCommand = Command.make("start", startFlags, (flags) =>
  Effect.gen(function*() {
    yield* checkFlags(flags)
    const { start } = yield* Effect.promise(() => import("../node/start.ts"))
    yield* start({ ...flags, json: yield* Json })
  })).pipe(
    Command.withDescription("Run a node until it is stopped"),
    Command.withExamples([
      { command: "distkv start --data-dir n1 --bootstrap", description: "Create a cluster" },
      {
        command: "distkv start --data-dir n2 --raft 127.0.0.1:12001 --http 127.0.0.1:11001 --join 127.0.0.1:12000",
        description: "Add a second node to it"
      }
    ])
  )

/** The arguments of `start`. */
export type StartFlags = Command.Command.Config.Infer<typeof startFlags> & { readonly json: boolean }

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
