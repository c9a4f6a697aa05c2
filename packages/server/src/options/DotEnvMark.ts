/**
 * The empty file `uses.dotenv` in a data directory. Release 0.5.0 ignored `.env`, so its stores may have been founded
 * with other settings than that file has. A store without the mark therefore goes on without those settings.
 */
import { describeThrown } from "@distkv/core/internal"
import { createFile } from "@distkv/files"
import { makeDataDirectory } from "@distkv/files/internal"
import { Effect } from "effect"
import { existsSync } from "node:fs"
import { join } from "node:path"

const markFile = "uses.dotenv"

export const isMarked = (directory: string): boolean => existsSync(join(directory, markFile))

export const isUnmarkedStore = (directory: string): boolean =>
  existsSync(join(directory, "identity.json")) && !isMarked(directory)

/** Call it before a store is founded. A node also starts without the mark, as on a full disk. */
export const markDirectory = (directory: string): Effect.Effect<void> =>
  Effect.tryPromise({
    try: async () => {
      if (isMarked(directory)) return
      await makeDataDirectory(directory)
      await createFile(join(directory, markFile), "")
    },
    catch: describeThrown
  }).pipe(
    Effect.catch((reason) =>
      Effect.logWarning(`later starts may ignore .env, since ${join(directory, markFile)} cannot be made: ${reason}`)
    )
  )

/** `what` are the settings, and `path` is their file. */
export const describeIgnored = (what: string, path: string, directory: string): string =>
  `ignoring ${what} in ${path}, because the store in ${directory} was made without that file, and keeps its data and ` +
  `settings. To use the file from now on, create the empty file ${join(directory, markFile)}. If this is one of ` +
  "several replicas, they may each have a store of their own"
