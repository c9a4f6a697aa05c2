/** `start` and `demo`: the commands that run nodes. Their code is loaded only when they run. */
import type { HostPort } from "@distkv/core"
import { isLoopback, SettingText } from "@distkv/core/internal"
import { Effect } from "effect"
import { Command, Flag } from "effect/cli"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import { count, Json, orUndefined, valued } from "../Flags.ts"
import { makeNodeFlags, readCommandOptions } from "../node/NodeFlags.ts"

const checkHttp = ({ host }: HostPort): Effect.Effect<void, CommandFailed> =>
  isLoopback(host)
    ? Effect.void
    : Effect.fail(
      misused(`--http must be a loopback address, not ${host}: a demo runs on one machine`)
    )

export const startCommand = Command.make("start", makeNodeFlags("distkv start"), (flags) =>
  Effect.gen(function*() {
    const options = yield* readCommandOptions("distkv start", flags)
    const { start } = yield* Effect.promise(() => import("../node/start.ts"))
    yield* start(options, yield* Json)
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
