/** Creates a directory for a node's keys and data, which git must ignore: each checkout would be the same node. */
import { readdirSync } from "node:fs"
import { join } from "node:path"
import { createFile, createFileSync } from "./createFile.ts"
import { makeDirectory, makeDirectorySync } from "./Directories.ts"
import { temporaryOf } from "./Replacement.ts"

export const ignoreFile = ".gitignore"

const rules = "# A node's private key and data. Keep this directory out of images too: name it in .dockerignore.\n*\n"

/** What a directory may contain before its first use. */
const placeholders: ReadonlySet<string> = new Set([".gitkeep", ".keep", "lost+found", "lock"])

/** A directory with other content may be a project's own, whose files must not be hidden. */
const isUnused = (directory: string): boolean =>
  readdirSync(directory).every((name) => placeholders.has(name) || temporaryOf(name) === ignoreFile)

/** Creates the directory if it is missing. If it is new or empty, it then ignores itself in git. */
export const makeDataDirectory = async (directory: string, mode = 0o700): Promise<void> => {
  await makeDirectory(directory, mode)
  if (isUnused(directory)) await createFile(join(directory, ignoreFile), rules, { mode: mode & 0o666 })
}

/** The blocking form of `makeDataDirectory`. */
export const makeDataDirectorySync = (directory: string, mode = 0o700): void => {
  makeDirectorySync(directory, mode)
  if (isUnused(directory)) createFileSync(join(directory, ignoreFile), rules, { mode: mode & 0o666 })
}
