/** The file with the addresses of this process's node. It exists only while the node runs. */
import type { Status } from "@distkv/core"
import { removeFile, replaceFile } from "@distkv/files"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { Effect, type Scope } from "effect"
import { existsSync } from "node:fs"
import { type CommandFailed, failed } from "../ExitStatus.ts"
import { type OutputStream, StandardStreams } from "../streams/OutputStream.ts"
import { leadsTo } from "../streams/SameFile.ts"

export interface Ready<Http extends string | null = string> {
  readonly raft: string
  /** Null for `run` without `--http`. */
  readonly http: Http
  /** The URL for Redis' clients, with `--redis`. */
  readonly redis?: string
  readonly nodeId: string
  readonly pid: number
}

/** The addresses of this process's node. `http` is a URL. */
export const describeReady = <Http extends string | null>(status: Status, http: Http): Ready<Http> => ({
  raft: status.address,
  http,
  ...(status.redis && { redis: status.redis.url }),
  nodeId: status.nodeId,
  pid: process.pid
})

const on = (doing: string, file: string, run: () => Promise<void>): Effect.Effect<void, CommandFailed> =>
  Effect.tryPromise({
    try: run,
    catch: (cause) => failed(`cannot ${doing} ${file}: ${cause instanceof Error ? cause.message : String(cause)}`)
  })

const remove = (file: string): Effect.Effect<void, CommandFailed> => on("remove", file, () => removeFile(file))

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
    yield* Effect.mapError(LmdbStorage.lockDirectory(dataDir), (error) => failed(error.message))
  }
  yield* remove(file)
}, Effect.scoped)

/** Writes the file in one step, so that no reader sees a part of it. It is removed when the scope closes. */
export const writeReadyFile = Effect.fnUntraced(function*(
  file: string,
  ready: Ready<string | null>
): Effect.fn.Return<void, CommandFailed, Scope.Scope> {
  const line = `${JSON.stringify(ready)}\n`
  const stream = yield* findStream(file)
  if (stream !== undefined) return yield* stream.write(line)
  yield* Effect.acquireRelease(
    on("write", file, () => replaceFile(file, line)),
    () => Effect.catch(remove(file), (error) => Effect.logWarning(error.message))
  )
})
