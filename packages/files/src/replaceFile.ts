/**
 * Replaces a file's content atomically: writes it to a temporary file, then renames or discards that.
 *
 * `write-file-atomic` and `atomically` do only a part of this: they take a short write on a full disk for a complete
 * one, do not sync the folder, replace devices and pipes with files, and offer no stream that can be discarded.
 */
import { openDevice } from "./Device.ts"
import type { PendingFile, PendingSteps } from "./PendingFile.ts"
import { openPipe } from "./Pipe.ts"
import { Replacement } from "./Replacement.ts"
import { run, runSync, type Steps } from "./Steps.ts"
import { targetOf } from "./Target.ts"

/** The options for replacing a file. */
export interface ReplaceOptions {
  /** The permissions of a new file, less the umask; default 0o666. An existing file keeps its own, and its owner. */
  readonly mode?: number | undefined
  /** Ends the wait for a reader, if the path is a pipe. */
  readonly signal?: AbortSignal | undefined
}

function* opening(path: string, options: ReplaceOptions): Steps<PendingSteps> {
  const target = yield* targetOf(path)
  switch (target._tag) {
    case "File":
      return yield* Replacement.begin(target.path, target.found, options.mode)
    case "Device":
      return yield* openDevice(target.path)
    case "Pipe":
      return yield* openPipe(target.path, options.signal)
  }
}

function* replacing(path: string, content: string | Uint8Array, options: ReplaceOptions): Steps<void> {
  const pending = yield* opening(path, options)
  try {
    yield* pending.write(Buffer.from(content))
    yield* pending.commit()
  } finally {
    yield* pending.discard()
  }
}

/**
 * Starts writing a file's new content, which may be large. Follows links, and writes to devices and pipes directly. The
 * caller must end with `commit` or `discard`.
 */
export const openPending = async (path: string, options: ReplaceOptions = {}): Promise<PendingFile> => {
  const pending = await run(opening(path, options))
  return {
    write: (bytes) => run(pending.write(bytes)),
    commit: () => run(pending.commit()),
    discard: () => run(pending.discard())
  }
}

/** Replaces a file's content atomically, or creates the file. The content is durable once this resolves. */
export const replaceFile = (
  path: string,
  content: string | Uint8Array,
  options: ReplaceOptions = {}
): Promise<void> => run(replacing(path, content, options))

/** The same, synchronously. Fails if the path is a pipe. */
export const replaceFileSync = (path: string, content: string | Uint8Array, options: ReplaceOptions = {}): void =>
  runSync(replacing(path, content, options))
