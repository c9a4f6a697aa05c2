/** The first part of the close of a node that serves Redis. */
import type { DistKv } from "@distkv/core"
import { findNodeCalls } from "@distkv/core/internal"
import type { RedisReplica } from "@distkv/redis/internal"
import { Effect } from "effect"

const describeCut = (workers: number): string =>
  `Redis closes under ${
    workers === 1 ? "a worker" : `${workers} workers`
  } of a queue such as BullMQ. If a worker ends ` +
  "with this process, any job that it still runs is cut off, and will run again. To let those finish, add " +
  'process.once("SIGTERM", () => worker.close()), or app.enableShutdownHooks() in NestJS'

/**
 * Serves the clients during the long waits of a close, since their process still runs. Only a node that is embedded
 * ends together with its workers: those of a server connect again.
 */
export const serveWhileLeaving = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  replica: RedisReplica,
  isEmbedded: boolean
): Effect.fn.Return<void> {
  yield* replica.awaitOthers
  yield* findNodeCalls(kv)?.beginClose ?? Effect.void
  const workers = isEmbedded ? replica.countWorkers() : 0
  if (workers > 0) yield* Effect.logWarning(describeCut(workers))
})
