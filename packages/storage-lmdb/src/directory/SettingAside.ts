/**
 * Moves a node's data into a subfolder, so that a new node can start in the directory. Nothing is deleted.
 *
 * The folder has another name until all files are in it. If it is found under that name, the move is continued.
 */
import type { AlreadyOpened, StorageFailed } from "@distkv/core"
import { exists, makeDirectory } from "@distkv/files"
import { Effect } from "effect"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { started } from "../io/Failure.ts"
import { checkMovable, move, takeDirectory, unusedName } from "./Replacement.ts"

const kept = "set-aside"
const unfinished = "set-aside.unfinished"
const data = ["identity.json", "mark", "log", "log.mdb", "log.mdb-lock", "state.mdb", "state.mdb-lock"]

export interface AsideOptions {
  readonly directory: string
  /** A mark in another place may be on another volume, so it is renamed where it is. */
  readonly markFile: string | undefined
  /** The names of other files that belong to the node. */
  readonly others: ReadonlyArray<string>
}

/** True if a process has ended while it set the data aside. */
export const isPartlyAside = (directory: string): boolean => existsSync(join(directory, unfinished))

const moveFiles = async (directory: string, names: ReadonlyArray<string>): Promise<string> => {
  const folder = join(directory, unfinished)
  await checkMovable(directory, names)
  await makeDirectory(folder, 0o700)
  for (const name of names) {
    if (await exists(join(directory, name))) await move(join(directory, name), join(folder, name))
  }
  return folder
}

const attempt = <A>(directory: string, run: () => Promise<A>): Effect.Effect<A, StorageFailed> =>
  Effect.uninterruptible(started(`the data in ${directory} cannot be set aside`, run))

/** For a node that has stopped, and whose stores are still open: moves only `others`. The next start moves the rest. */
export const beginSettingAside = (
  directory: string,
  others: ReadonlyArray<string>
): Effect.Effect<void, StorageFailed> => Effect.asVoid(attempt(directory, () => moveFiles(directory, others)))

/** The node must be closed. Returns the folder that has the data now. */
export const setAside = (
  { directory, markFile, others }: AsideOptions
): Effect.Effect<string, AlreadyOpened | StorageFailed> =>
  Effect.scoped(Effect.andThen(
    takeDirectory(directory),
    attempt(directory, async () => {
      const folder = await moveFiles(directory, [...data, ...others])
      if (markFile !== undefined && await exists(markFile)) {
        await move(markFile, await unusedName(`${markFile}.${kept}`))
      }
      const place = await unusedName(join(directory, kept))
      await move(folder, place)
      return place
    })
  )).pipe(Effect.tap((place) =>
    Effect.logWarning(
      `the old data is set aside in ${place}, and a new node starts. Delete that folder when it is ready`
    )
  ))
