/** `run`: a service in any language, beside a node that is its Redis. The node's code is loaded only when it runs. */
import { SettingText } from "@distkv/core/internal"
import { Duration, Effect, type Redacted } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { followsSeparator } from "../child/Separator.ts"
import { ExitStatus, misused } from "../ExitStatus.ts"
import { orUndefined, toggle, valued } from "../Flags.ts"
import { findSecrets } from "../node/ReplicaFlags.ts"
import { locateVariable } from "../run/DotEnvVariables.ts"
import { checkFlags, listenHttp, startFlags } from "./NodeCommands.ts"

/** The flags of `start`, with the defaults of `open`. */
const runFlags = {
  ...startFlags,
  raft: orUndefined(valued(
    "raft",
    SettingText.hostPort,
    "The address to listen on for other nodes, over SSH (default: port 12000 with --peers or --join, as for start; " +
      "otherwise any free port on loopback)"
  )),
  http: orUndefined(valued("http", listenHttp, "Also serve HTTP at this address, such as 127.0.0.1:11000")),
  redis: orUndefined(
    valued("redis", SettingText.hostPort, "The address for Redis' clients (default: 127.0.0.1:6379)")
  ),
  bootstrap: toggle("bootstrap", "Let a new directory become a cluster of one (default without --peers and --join)"),
  bootstrapIfNew: toggle(
    "bootstrap-if-new",
    "The same as --bootstrap, which run ignores once the directory has a node"
  ),
  shutdownTimeout: valued(
    "shutdown-timeout",
    SettingText.duration,
    "How long after a stop signal a voter stays for the commands of other replicas that stop too (default: 30s)"
  ).pipe(Flag.withDefault(Duration.seconds(30))),
  command: Argument.String("command").pipe(
    Argument.withDescription("The command and its arguments, after --. It gets the node's address in REDIS_URL"),
    Argument.variadic()
  )
}

/** The arguments of `run`. */
export type RunFlags = Command.Command.Config.Infer<typeof runFlags> & {
  readonly secrets: ReadonlyArray<Redacted.Redacted> | undefined
}

/** Stands for the addresses that `run` may leave out, where the checks of `start` expect them. */
const loopback = { host: "127.0.0.1", port: 0 } as const

export const runCommand = Command.make("run", runFlags, (given) =>
  Effect.gen(function*() {
    const flags = { ...given, bootstrap: given.bootstrap || given.bootstrapIfNew }
    if (flags.command.length === 0 || !followsSeparator(flags.command)) {
      return yield* misused("expected a command after --, as in: distkv run -- npm start")
    }
    const secrets = yield* findSecrets(flags.replica)
    yield* checkFlags({ ...flags, http: flags.http ?? loopback, redis: flags.redis ?? loopback }, secrets !== undefined)
    const { run } = yield* Effect.promise(() => import("../run/run.ts"))
    return yield* run({ ...flags, secrets })
  }).pipe(Effect.catchIf(
    ({ status }) => status === ExitStatus.usage,
    ({ message }) => Effect.flatMap(locateVariable(message), misused)
  ))).pipe(
    Command.withDescription("Run a service with a node as its Redis; also reads DISTKV_* variables from ./.env"),
    Command.withExamples([
      { command: "distkv run -- npm start", description: "Give a service a Redis whose data is in ./raft" },
      {
        command: "distkv run --secret-file secret --peers kv:12000 -- bundle exec sidekiq",
        description: "Run one of several identical replicas, which the name kv stands for"
      }
    ])
  )
