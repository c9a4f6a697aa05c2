/** The addresses of a running node, and the file that tells them to other programs. */
import { type Status, StorageFailed } from "@distkv/core"
import { describeThrown } from "@distkv/core/internal"
import { removeFile, replaceFile } from "@distkv/files"
import { Effect, type Scope } from "effect"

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

const attempt = (doing: string, file: string, run: () => Promise<void>): Effect.Effect<void, StorageFailed> =>
  Effect.tryPromise({
    try: run,
    catch: (cause) => new StorageFailed({ message: `cannot ${doing} ${file}: ${describeThrown(cause)}`, cause })
  })

export const removeAddresses = (file: string): Effect.Effect<void, StorageFailed> =>
  attempt("remove", file, () => removeFile(file))

/** Writes the file in one step, so that no reader sees a part of it. It is removed when the scope closes. */
export const publishAddresses = (
  file: string,
  ready: Ready<string | null>
): Effect.Effect<void, StorageFailed, Scope.Scope> =>
  Effect.acquireRelease(
    attempt("write", file, () => replaceFile(file, `${JSON.stringify(ready)}\n`)),
    () => Effect.catch(removeAddresses(file), ({ message }) => Effect.logWarning(message))
  )
