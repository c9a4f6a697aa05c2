/** The file with the addresses of this process's node. It exists only while the node runs. */
import { lockDirectory } from "@distkv/storage-lmdb"
import { Effect, type Scope } from "effect"
import { existsSync } from "node:fs"
import { publishAddresses, type Ready, removeAddresses } from "../../assembly/ReadyAddresses.ts"
import { type CommandFailed, failed } from "../ExitStatus.ts"
import { type OutputStream, StandardStreams } from "../streams/OutputStream.ts"
import { leadsTo } from "../streams/SameFile.ts"

export type { Ready }

/** The standard stream that `file` names, if any. It holds other output too, so it is never replaced or removed. */
const findStream = (file: string): Effect.Effect<OutputStream | undefined> =>
  StandardStreams.useSync(({ stderr, stdout }) => [stdout, stderr].find((stream) => leadsTo(file, stream)))

/**
 * Removes the file of a run that was killed, since programs would take it for this run's. Fails if a node runs in the
 * data directory: then the file can be that node's.
 */
export const clearReadyFile = Effect.fnUntraced(function*(
  file: string,
  dataDir: string
): Effect.fn.Return<void, CommandFailed, Scope.Scope> {
  if (!existsSync(file) || (yield* findStream(file)) !== undefined) return
  if (existsSync(dataDir)) {
    yield* Effect.mapError(lockDirectory(dataDir), (error) => failed(error.message))
  }
  yield* Effect.mapError(removeAddresses(file), ({ message }) => failed(message))
}, Effect.scoped)

/** Writes the addresses to a standard stream, or to a file that is removed when the scope closes. */
export const writeReadyFile = Effect.fnUntraced(function*(
  file: string,
  ready: Ready<string | null>
): Effect.fn.Return<void, CommandFailed, Scope.Scope> {
  const stream = yield* findStream(file)
  if (stream !== undefined) return yield* stream.write(`${JSON.stringify(ready)}\n`)
  yield* Effect.mapError(publishAddresses(file, ready), ({ message }) => failed(message))
})
