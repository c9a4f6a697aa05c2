/** `redis copy`: moves Redis' keys into distkv, or out again. */
import { describeThrown, SettingText } from "@distkv/core/internal"
import { Effect } from "effect"
import { Argument, Command } from "effect/cli"
import { readFileSync } from "node:fs"
import { type CommandFailed, failed, misused } from "../ExitStatus.ts"
import { Json, orUndefined, valued } from "../Flags.ts"
import { printJson, printLine } from "../Output.ts"

/** The error does not repeat the text, which may have a password. */
const parseUrl = (name: string, text: string): Effect.Effect<URL, CommandFailed> => {
  const url = URL.parse(text)
  return url !== null && /^rediss?:$/.test(url.protocol) && url.hostname !== "" &&
      /^\/?\d*$/.test(url.pathname + url.search)
    ? Effect.succeed(url)
    : Effect.fail(misused(`${name} must be a URL such as redis://127.0.0.1:6379 or rediss://:PASSWORD@HOST:6379/0`))
}

const copyCommand = Command.make("copy", {
  caFile: orUndefined(
    valued(
      "ca-file",
      SettingText.file,
      "For rediss://, trust the certificates in this file (default: public authorities)"
    )
  ),
  from: Argument.String("from").pipe(Argument.withDescription("The URL of the source, whose writers are stopped")),
  to: Argument.String("to").pipe(Argument.withDescription("The URL of the target, whose databases are empty"))
}, ({ caFile, from, to }) =>
  Effect.gen(function*() {
    const [source, target] = [yield* parseUrl("the source", from), yield* parseUrl("the target", to)]
    const { copyKeys } = yield* Effect.promise(() => import("@distkv/redis/internal"))
    const copied = yield* Effect.tryPromise({
      try: () => copyKeys(source, target, caFile === undefined ? undefined : readFileSync(caFile)),
      catch: (cause) => failed(describeThrown(cause))
    })
    yield* (yield* Json) ? printJson({ copied }) : printLine(`copied ${copied} ${copied === 1 ? "key" : "keys"}`)
  })).pipe(
    Command.withDescription("Copy all keys with their deadlines between two servers of Redis' protocol"),
    Command.withExamples([{
      command: "distkv redis copy redis://127.0.0.1:6379 redis://127.0.0.1:6380",
      description: "Copy all databases; a URL that ends in /NUMBER selects one"
    }])
  )

export const redisCommand = Command.make("redis").pipe(
  Command.withDescription("Move Redis' keys into distkv, or out again"),
  Command.withSubcommands([copyCommand])
)
