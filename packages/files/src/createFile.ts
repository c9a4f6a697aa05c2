/** Creates a file if it does not exist yet. */
import { linkSync } from "node:fs"
import { dirname } from "node:path"
import { codeOf, isUnsupported } from "./Cause.ts"
import { syncing } from "./Directories.ts"
import { OpenFile } from "./OpenFile.ts"
import { remove, Replacement } from "./Replacement.ts"
import { call, run, runSync, type Steps } from "./Steps.ts"
import { targetOf } from "./Target.ts"
import { fileSystem } from "./threads/fileSystem.ts"
import { writeAll } from "./writeAll.ts"

/** FAT and some network file systems have no hard links. */
const isWithoutLinks = (cause: unknown): boolean => codeOf(cause) === "EPERM" || isUnsupported(cause)

/** For file systems without hard links: a reader may briefly see partial content. */
function* createInPlace(place: string, content: Uint8Array, mode: number | undefined): Steps<void> {
  const file = yield* OpenFile.open(place, "wx", mode)
  try {
    yield* writeAll(file, content)
    yield* file.sync()
  } catch (cause) {
    yield* remove(place)
    throw cause
  } finally {
    yield* file.close()
  }
}

function* create(place: string, content: Uint8Array, mode: number | undefined): Steps<void> {
  const pending = yield* Replacement.begin(place, null, mode)
  try {
    yield* pending.write(content)
    const temporary = yield* pending.finish()
    yield* call(() => linkSync(temporary, place), () => fileSystem.link(temporary, place))
  } catch (cause) {
    if (!isWithoutLinks(cause)) throw cause
    yield* createInPlace(place, content, mode)
  } finally {
    yield* pending.discard()
  }
}

interface CreateOptions {
  /** The file's permissions, less the umask; default 0o666. */
  readonly mode?: number | undefined
}

function* creating(path: string, content: string | Uint8Array, { mode }: CreateOptions): Steps<boolean> {
  const target = yield* targetOf(path)
  if (target._tag !== "File" || target.found !== null) return false
  try {
    yield* create(target.path, Buffer.from(content), mode)
  } catch (cause) {
    if (codeOf(cause) === "EEXIST") return false
    throw cause
  }
  yield* syncing(dirname(target.path))
  return true
}

/**
 * Creates a file that is durable and complete from the moment it exists. Returns false and changes nothing if there is
 * one already; of several processes that try at once, one succeeds.
 */
export const createFile = (
  path: string,
  content: string | Uint8Array,
  options: CreateOptions = {}
): Promise<boolean> => run(creating(path, content, options))

/** The blocking form of `createFile`. */
export const createFileSync = (path: string, content: string | Uint8Array, options: CreateOptions = {}): boolean =>
  runSync(creating(path, content, options))
