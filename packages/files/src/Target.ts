/** The file that a write to a path reaches, following links as `open` does. */
import { lstatSync, readlinkSync, realpathSync, statfsSync } from "node:fs"
import { basename, dirname, isAbsolute, join, sep } from "node:path"
import { orNull, statOf } from "./present.ts"
import { call, type Steps } from "./Steps.ts"
import type { FileStats } from "./threads/Calls.ts"
import { fileSystem } from "./threads/fileSystem.ts"

export type Target =
  /** A regular file, or a name that is free: another file may be renamed to it. */
  | { readonly _tag: "File"; readonly path: string; readonly found: FileStats | null }
  /** A device, or anything else that only `open` can reach. Written in place, never replaced. */
  | { readonly _tag: "Device"; readonly path: string }
  | { readonly _tag: "Pipe"; readonly path: string }

/** `f_type` of the file system whose links lead to open files instead of names, such as `/dev/stdout` on Linux. */
const procfs = 0x9fa0

function* isInProcfs(path: string): Steps<boolean> {
  if (process.platform !== "linux") return false
  const folder = dirname(path)
  return (yield* call(() => statfsSync(folder), () => fileSystem.statfs(folder))).type === procfs
}

interface Place {
  readonly path: string
  /** True if a link in procfs led here, so the name may belong to another file or to none. */
  readonly isGuess: boolean
}

/** The path behind all links. Its file need not exist: writing to a dangling link creates it. */
function* followLinks(path: string, isGuess = false): Steps<Place> {
  const folder = dirname(path)
  // A link may contain `..` after another link, so only the system may resolve its text.
  const place = join(yield* call(() => realpathSync(folder), () => fileSystem.realpath(folder)), basename(path))
  const found = yield* orNull(call(() => lstatSync(place), () => fileSystem.lstat(place)))
  if (found?.isSymbolicLink() !== true) return { path: place, isGuess }
  const next = yield* call(() => readlinkSync(place), () => fileSystem.readlink(place))
  return yield* followLinks(
    isAbsolute(next) ? next : dirname(place) + sep + next,
    isGuess || (yield* isInProcfs(place))
  )
}

export function* targetOf(path: string): Steps<Target> {
  const found = yield* orNull(statOf(path))
  if (found?.isFIFO() === true) return { _tag: "Pipe", path }
  if (found !== null && !found.isFile()) return { _tag: "Device", path }
  const place = yield* followLinks(path)
  // Any other name is right even if its file is no longer `found`: another writer has just replaced it.
  if (found === null || !place.isGuess) return { _tag: "File", path: place.path, found }
  const named = yield* orNull(statOf(place.path))
  return named?.ino === found.ino && named.dev === found.dev
    ? { _tag: "File", path: place.path, found }
    : { _tag: "Device", path }
}
