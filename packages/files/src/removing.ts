/** Removes files, and the temporary files of interrupted writers. */
import { readdirSync } from "node:fs"
import { dirname, join } from "node:path"
import { orNull } from "./present.ts"
import { isTemporaryFor, remove } from "./Replacement.ts"
import { call, run, runSync, type Steps } from "./Steps.ts"
import { targetOf } from "./Target.ts"
import { fileSystem } from "./threads/fileSystem.ts"

function* removing(path: string): Steps<void> {
  const target = yield* targetOf(path)
  if (target._tag === "File") yield* remove(target.path)
}

function* clearing(path: string): Steps<void> {
  const target = yield* orNull(targetOf(path))
  if (target === null) return
  const folder = dirname(target.path)
  for (const name of (yield* orNull(call(() => readdirSync(folder), () => fileSystem.readdir(folder)))) ?? []) {
    if (isTemporaryFor(target.path, name)) yield* remove(join(folder, name))
  }
}

/** Removes the file that a path leads to, if there is one. Links, devices and pipes stay. */
export const removeFile = (path: string): Promise<void> => run(removing(path))

/**
 * Removes the temporary files that killed processes left for `path`. The caller must hold the lock under which the file
 * is written, because the temporary files of an active writer look the same.
 */
export const removeLeftovers = (path: string): Promise<void> => run(clearing(path))

/** The blocking form of `removeLeftovers`. */
export const removeLeftoversSync = (path: string): void => runSync(clearing(path))
