/** Checks of data directories for commands that work without a node. */
import { temporaryOf } from "@distkv/files"
import { Effect } from "effect"
import * as fs from "node:fs/promises"
import { type CommandFailed, failed } from "../ExitStatus.ts"

/**
 * The files that a directory without data may have: keys, the empty files that lock the directory and the keys, the
 * remains of an interrupted restore, the entries that file systems put into their roots, and temporary files of these.
 */
const harmless: ReadonlySet<string> = new Set([
  "id_ed25519",
  "id_ed25519.pub",
  "id_rsa",
  "id_rsa.pub",
  "authorized.keys",
  "authorized.keys.lock",
  "authenticated.key",
  "authenticated.key.lock",
  "operator.token",
  "operator.url",
  "operator.listen",
  "lock",
  "replacement.unfinished",
  "replacement",
  "lost+found"
])

const errorMessage = (cause: unknown): string => cause instanceof Error ? cause.message : String(cause)

/** Runs a file operation. Its failure ends the command. */
export const onFiles = <A>(doing: string, run: () => Promise<A>): Effect.Effect<A, CommandFailed> =>
  Effect.tryPromise({ try: run, catch: (cause) => failed(`${doing}: ${errorMessage(cause)}`) })

const namesIn = async (directory: string): Promise<ReadonlyArray<string> | null> => {
  try {
    return await fs.readdir(directory)
  } catch (cause) {
    if (cause instanceof Error && "code" in cause && cause.code === "ENOENT") return null
    throw cause
  }
}

/** Fails if the directory does not exist. */
export const checkExists = (directory: string): Effect.Effect<void, CommandFailed> =>
  Effect.flatMap(
    onFiles(`${directory} cannot be read`, () => namesIn(directory)),
    (names) => names === null ? Effect.fail(failed(`the directory ${directory} does not exist`)) : Effect.void
  )

/** Fails if the directory has data. */
export const checkWithoutData = Effect.fnUntraced(function*(
  directory: string
): Effect.fn.Return<void, CommandFailed> {
  const names = yield* onFiles(`${directory} cannot be read`, () => namesIn(directory))
  const more = names?.find((name) => !harmless.has(temporaryOf(name) ?? name))
  if (more !== undefined) {
    return yield* failed(
      `${directory} is not empty (it contains ${more}): use a directory that contains nothing but keys`
    )
  }
})
