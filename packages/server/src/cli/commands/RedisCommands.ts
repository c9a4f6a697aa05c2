/** `redis copy`: moves Redis keys into distkv, or out again. */
import { certificatesIn } from "@distkv/client/internal"
import { describeThrown, SettingText } from "@distkv/core/internal"
import type { CopyProgress } from "@distkv/redis/internal"
import { Effect, Result } from "effect"
import { Argument, Command } from "effect/cli"
import { readFileSync } from "node:fs"
import { type CommandFailed, failed, misused } from "../ExitStatus.ts"
import { Json, orUndefined, toggle, valued } from "../Flags.ts"
import { noteLine, printJson, printLine } from "../Output.ts"
import { withProgress } from "../Progress.ts"

/** The error does not repeat the text, which may have a password. */
const parseUrl = (name: string, text: string): Effect.Effect<URL, CommandFailed> => {
  const url = URL.parse(text)
  return url !== null && /^rediss?:$/.test(url.protocol) && url.hostname !== "" &&
      /^\/?\d*$/.test(url.pathname + url.search)
    ? Effect.succeed(url)
    : Effect.fail(misused(`${name} must be a URL such as redis://127.0.0.1:6379 or rediss://:PASSWORD@HOST:6379/0`))
}

/** Node takes a file without certificates, and then reports the server's certificate as untrusted. */
const readAuthorities = (file: string): Effect.Effect<Buffer, CommandFailed> =>
  Result.try({ try: () => readFileSync(file), catch: (cause) => `cannot be read: ${describeThrown(cause)}` }).pipe(
    Result.flatMap(certificatesIn),
    Result.map((certificates) => Buffer.from(certificates.join(""))),
    Result.mapError((flaw) => failed(`the CA file ${file} ${flaw}`)),
    Effect.fromResult
  )

const describeProgress = ({ done, step, total }: CopyProgress): string => `${step}: ${done} of ${total} keys`

const showingProgress = <A, E>(
  run: (report: (progress: CopyProgress) => void) => Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  withProgress({ isLogged: true }, (show) => {
    show("connecting")
    return run((progress) => show(describeProgress(progress)))
  })

const copyCommand = Command.make("copy", {
  caFile: orUndefined(
    valued(
      "ca-file",
      SettingText.file,
      "For rediss://, trust the certificates in this file (default: public authorities)"
    )
  ),
  skipUnsupported: toggle(
    "skip-unsupported",
    "Leave out and name what distkv does not support, such as hashes whose fields expire, instead of stopping"
  ),
  from: Argument.String("from").pipe(Argument.withDescription("The URL of the source, whose writers are stopped")),
  to: Argument.String("to").pipe(Argument.withDescription("The URL of the target, whose databases are empty"))
}, ({ caFile, from, skipUnsupported, to }) =>
  Effect.gen(function*() {
    const [source, target] = [yield* parseUrl("the source", from), yield* parseUrl("the target", to)]
    const usesTls = source.protocol === "rediss:" || target.protocol === "rediss:"
    const ca = caFile === undefined || !usesTls ? undefined : yield* readAuthorities(caFile)
    const { copyKeys } = yield* Effect.promise(() => import("@distkv/redis/internal"))
    const skipped: Array<string> = []
    const onSkipped = skipUnsupported ? (what: string): void => void skipped.push(what) : undefined
    const copied = yield* showingProgress((onProgress) =>
      Effect.tryPromise({
        try: () => copyKeys(source, target, { ca, onProgress, onSkipped }),
        catch: (cause) => failed(describeThrown(cause))
      })
    )
    for (const what of skipped) yield* noteLine(`skipped ${what}`)
    yield* (yield* Json) ? printJson({ copied }) : printLine(`copied ${copied} ${copied === 1 ? "key" : "keys"}`)
  })).pipe(
    Command.withDescription(
      "Copy all keys with their deadlines between two Redis-compatible servers, and compare both sides"
    ),
    Command.withExamples([{
      command: "distkv redis copy redis://127.0.0.1:6379 redis://127.0.0.1:6380",
      description: "Copy all databases; a URL that ends in /NUMBER selects one"
    }])
  )

export const redisCommand = Command.make("redis").pipe(
  Command.withDescription("Move Redis keys into distkv, or out again"),
  Command.withSubcommands([copyCommand])
)
