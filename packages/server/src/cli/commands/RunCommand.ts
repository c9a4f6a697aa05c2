/** `run`: a service in any language, beside a node that is its Redis. The node's code is loaded only when it runs. */
import { Effect } from "effect"
import { Argument, Command } from "effect/cli"
import { followsSeparator } from "../child/Separator.ts"
import { locateVariable } from "../DotEnvVariables.ts"
import { ExitStatus, misused } from "../ExitStatus.ts"
import { makeNodeFlags, readCommandOptions } from "../node/NodeFlags.ts"

const runFlags = {
  node: makeNodeFlags("distkv run"),
  command: Argument.String("command").pipe(
    Argument.withDescription("The command and its arguments, after --. It gets the node's address in REDIS_URL"),
    Argument.variadic()
  )
}

export const runCommand = Command.make("run", runFlags, ({ command, node }) =>
  Effect.gen(function*() {
    if (command.length === 0 || !followsSeparator(command)) {
      return yield* misused("expected a command after --, as in: distkv run -- npm start")
    }
    const options = yield* readCommandOptions("distkv run", node)
    const { run } = yield* Effect.promise(() => import("../run/run.ts"))
    return yield* run(options, command)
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
