/** Finds the token of a command. Flags come before environment variables. No message shows a secret. */
import { environmentName } from "@distkv/core/internal"
import { Config, Effect, Option, Redacted } from "effect"
import { createReadStream, existsSync } from "node:fs"
import { join } from "node:path"
import { buffer } from "node:stream/consumers"
import { operatorFiles } from "../OperatorFiles.ts"
import { type CommandFailed, misused } from "./ExitStatus.ts"
import type { EndpointFlags } from "./Flags.ts"

export interface Credentials {
  readonly token?: Redacted.Redacted
  /** The node for which the token is valid, if it is only one. */
  readonly url?: string
}

type Found = Effect.Effect<Credentials, CommandFailed>

/** Enough for any token. The file may be a device without an end. */
const mostBytes = 4096

/** PowerShell writes redirected output as UTF-16. */
const encodingOf = ([first]: Buffer): string => first === 0xff ? "utf-16le" : first === 0xfe ? "utf-16be" : "utf-8"

/** A command may connect several times, but a pipe can be read only once. */
const contents = new Map<string, Buffer>()

const read = (file: string, remedy: string): Effect.Effect<string, CommandFailed> =>
  Effect.tryPromise({
    try: async () => {
      const bytes = contents.get(file) ?? await buffer(createReadStream(file, { end: mostBytes }))
      contents.set(file, bytes)
      return new TextDecoder(encodingOf(bytes)).decode(bytes).trim()
    },
    catch: (cause) => misused(`${file} cannot be read (${(cause as NodeJS.ErrnoException).code}): ${remedy}`)
  })

const isToken = (text: string): boolean => /^dkv_\w{1,200}$/.test(text)

const checked = (text: string, source: string): Found =>
  isToken(text)
    ? Effect.succeed({ token: Redacted.make(text) })
    : Effect.fail(misused(`${source} must contain only a token, which begins with dkv_; see distkv token create`))

const fromFile = (file: string, remedy = "name a file that contains a token"): Found =>
  isToken(file) && !existsSync(file)
    ? Effect.fail(misused("--token-file takes the name of a file; to give the token itself, set DISTKV_TOKEN"))
    : Effect.flatMap(read(file, remedy), (text) => checked(text, file))

const asOwner = "name the data directory of a running node, as the user that runs it"

const fromDirectory = (dataDir: string): Found => fromFile(join(dataDir, operatorFiles.token), asOwner)

const variable = (name: string): Effect.Effect<string | undefined, CommandFailed> =>
  Config.option(Config.String(environmentName(name))).pipe(
    Effect.map(Option.getOrUndefined),
    Effect.mapError(() => misused(`${environmentName(name)} cannot be read`))
  )

export const credentialsOf = Effect.fnUntraced(function*(
  { dataDir, tokenFile }: EndpointFlags
): Effect.fn.Return<Credentials, CommandFailed> {
  if (dataDir !== undefined) {
    const token = yield* tokenFile === undefined ? fromDirectory(dataDir) : fromFile(tokenFile)
    return { ...token, url: yield* read(join(dataDir, operatorFiles.url), asOwner) }
  }
  const file = tokenFile ?? (yield* variable("token-file"))
  if (file !== undefined) return yield* fromFile(file)
  const text = yield* variable("token")
  if (text !== undefined) return yield* checked(text.trim(), environmentName("token"))
  // This variable may be set for `start` alone, so it need not lead to a token.
  const directory = yield* variable("data-dir")
  return directory === undefined ? {} : yield* Effect.orElseSucceed(fromDirectory(directory), () => ({}))
})
