/** The file `backup.unchecked`, which a node has while it runs without having compared its data with the bucket. */
import { StorageFailed } from "@distkv/core"
import { describeThrown, type NoteFile } from "@distkv/core/internal"
import { readFileIfPresent, removeFile, replaceFile } from "@distkv/files"
import { Effect } from "effect"
import { join } from "node:path"

export const makeNoteFile = (dataDir: string): NoteFile => {
  const path = join(dataDir, "backup.unchecked")
  const attempt = <A>(done: string, run: () => Promise<A>): Effect.Effect<A, StorageFailed> =>
    Effect.tryPromise({
      try: run,
      catch: (cause) => new StorageFailed({ message: `${path} cannot be ${done}: ${describeThrown(cause)}`, cause })
    })
  return {
    read: attempt("read", async () => (await readFileIfPresent(path))?.toString("utf8") ?? null),
    write: (text) =>
      attempt("written", () => text === null ? removeFile(path) : replaceFile(path, text, { mode: 0o600 }))
  }
}
