/** Finds the token of a command. Flags come before environment variables. No message shows a secret. */
import type { InternalOptions } from "@distkv/client/internal"
import { environmentName } from "@distkv/core/internal"
import { Config, Effect, Option, Redacted } from "effect"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { operatorFiles } from "../access/OperatorFiles.ts"
import { readTokenText } from "../access/TokenFile.ts"
import { type CommandFailed, misused } from "./ExitStatus.ts"
import { type LocalNode, reachesNode } from "./LocalNode.ts"
import { isToken, renewBoundToken, renewToken } from "./Renewal.ts"

export interface Credentials extends Pick<InternalOptions, "renew" | "tokenEndpoints"> {
  readonly token?: Redacted.Redacted
  /** The node to call if no endpoint is given. */
  readonly url?: string
}

type Found = Effect.Effect<Credentials, CommandFailed>

const readText = (file: string, remedy: string): Effect.Effect<string, CommandFailed> =>
  Effect.mapError(readTokenText(file), (code) => misused(`${file} cannot be read (${code}): ${remedy}`))

const parseToken = (text: string, source: string): Found =>
  isToken(text)
    ? Effect.succeed({ token: Redacted.make(text) })
    : Effect.fail(misused(`${source} must contain only a token, which begins with dkv_; see distkv token create`))

export const readToken = (file: string, remedy = "name a file that contains a token"): Found =>
  isToken(file) && !existsSync(file)
    ? Effect.fail(misused("--token-file takes the name of a file; to give the token itself, set DISTKV_TOKEN"))
    : Effect.flatMap(
      readText(file, remedy),
      (text) => Effect.map(parseToken(text, file), (found) => ({ ...found, renew: () => renewToken(file) }))
    )

/** The remedy if the operator's files cannot be read. A node writes them only if it serves HTTP. */
const operatorRemedy = (dataDir: string): string =>
  existsSync(join(dataDir, "identity.json")) && !existsSync(join(dataDir, operatorFiles.url))
    ? `the node in ${dataDir} has not served HTTP, which commands need. If a program embeds it, use ServerLayer ` +
      "or open there, or call another member with --endpoint. If it is stopped, start that program, or run distkv start"
    : "name the data directory of a running node, as the user that runs it"

const readOperatorFile = (dataDir: string, file: keyof typeof operatorFiles): Effect.Effect<string, CommandFailed> =>
  readText(join(dataDir, operatorFiles[file]), operatorRemedy(dataDir))

const readOperatorToken = (dataDir: string): Found =>
  readToken(join(dataDir, operatorFiles.token), operatorRemedy(dataDir))

const readLocalNode = (dataDir: string): Effect.Effect<LocalNode, CommandFailed> =>
  Effect.all({
    url: readOperatorFile(dataDir, "url"),
    // A stored directory may have only the URL, until its node starts again.
    listen: Effect.orElseSucceed(readOperatorFile(dataDir, "listen"), () => undefined)
  })

/** True if the directory's node has served HTTP at this endpoint. */
export const isNodeAt = (dataDir: string, endpoint: string): Effect.Effect<boolean> =>
  Effect.match(readLocalNode(dataDir), { onFailure: () => false, onSuccess: (node) => reachesNode(endpoint, node) })

/** No flag asked for this token, so only the node that issued it may receive it. */
const readBoundToken = Effect.fnUntraced(function*(
  dataDir: string,
  urls: ReadonlyArray<string>
): Effect.fn.Return<Credentials, CommandFailed> {
  const node = yield* readLocalNode(dataDir)
  const tokenEndpoints = urls.filter((endpoint) => reachesNode(endpoint, node))
  if (tokenEndpoints.length === 0) return {}
  return { ...(yield* readOperatorToken(dataDir)), tokenEndpoints, renew: () => renewBoundToken(dataDir, urls) }
})

const readVariable = (name: string): Effect.Effect<string | undefined, CommandFailed> =>
  Config.option(Config.String(environmentName(name))).pipe(
    Effect.map(Option.getOrUndefined),
    Effect.mapError(() => misused(`${environmentName(name)} cannot be read`))
  )

/** The token of `--token-file` or of the variables; undefined if there is none. */
export const findGivenToken = Effect.fnUntraced(function*(
  tokenFile: string | undefined
): Effect.fn.Return<Credentials | undefined, CommandFailed> {
  const file = tokenFile ?? (yield* readVariable("token-file"))
  if (file !== undefined) return yield* readToken(file)
  const text = yield* readVariable("token")
  return text === undefined ? undefined : yield* parseToken(text.trim(), environmentName("token"))
})

/** The URL of a directory's node, with this token or else the operator's. */
export const readDirectory = Effect.fnUntraced(function*(
  dataDir: string,
  token: Credentials | undefined
): Effect.fn.Return<Credentials, CommandFailed> {
  return { ...token ?? (yield* readOperatorToken(dataDir)), url: yield* readOperatorFile(dataDir, "url") }
})

/**
 * The operator's token from `DISTKV_DATA_DIR`. That variable may be set for `start` alone, so it need not lead to one.
 */
export const findBoundToken = Effect.fnUntraced(function*(
  urls: ReadonlyArray<string>
): Effect.fn.Return<Credentials, CommandFailed> {
  const directory = yield* readVariable("data-dir")
  return directory === undefined ? {} : yield* Effect.orElseSucceed(readBoundToken(directory, urls), () => ({}))
})
