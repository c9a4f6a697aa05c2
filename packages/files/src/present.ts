/** Reads files that may not exist. */
import { readFileSync, statSync } from "node:fs"
import { codeOf } from "./Cause.ts"
import { call, run, type Steps } from "./Steps.ts"
import type { FileStats } from "./threads/Calls.ts"
import { fileSystem } from "./threads/fileSystem.ts"

/** Null if the file does not exist. */
export function* orNull<A>(look: Steps<A>): Steps<A | null> {
  try {
    return yield* look
  } catch (cause) {
    if (codeOf(cause) === "ENOENT") return null
    throw cause
  }
}

/** Follows links. */
export const statOf = (path: string): Steps<FileStats> => call(() => statSync(path), () => fileSystem.stat(path))

/** True if there is a file or directory; false for a dangling link. */
export const exists = async (path: string): Promise<boolean> => await run(orNull(statOf(path))) !== null

/** The content of a file, or null if it does not exist. */
export const readFileIfPresent = (path: string): Promise<Buffer | null> =>
  run(orNull(call(() => readFileSync(path), () => fileSystem.readFile(path))))
