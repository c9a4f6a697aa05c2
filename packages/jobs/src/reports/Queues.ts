/** The queues below a prefix, with their numbers of jobs. */
import type { DistKv, ServiceError } from "@distkv/core/internal/contract"
import { Effect, Predicate, Stream } from "effect"
import { listFolders, skipFolder } from "../Folders.ts"
import { isStored, summarizeQueue } from "../inspection/Counting.ts"
import { queueAt, type StoredQueue } from "../Layout.ts"
import { isHash, segment, unescape } from "../Segments.ts"
import type { Page, QueueReport } from "./Reports.ts"

/** The segment for a name or id, which may be given as the hash that is shown for it. */
export const toSegment = (name: string): string => isHash(name) ? name : segment(name)

export interface NamedQueue extends StoredQueue {
  readonly prefix: string
  readonly name: string
}

export const openQueue = (kv: DistKv["Service"], prefix: string, name: string): NamedQueue => ({
  ...queueAt(kv, prefix + toSegment(name)),
  prefix,
  name
})

/** For a part of a report that the caller's token may not cover. */
export const orIfForbidden =
  <B>(fallback: B) => <A>(read: Effect.Effect<A, ServiceError>): Effect.Effect<A | B, ServiceError> =>
    Effect.catchTag(
      read,
      "InvalidRequest",
      (error) => error.denied === "Forbidden" ? Effect.succeed(fallback) : Effect.fail(error)
    )

/** Null for a folder that is not a queue. */
const describeQueue = Effect.fnUntraced(function*(queue: NamedQueue) {
  return (yield* isStored(queue)) ? { name: queue.name, ...yield* summarizeQueue(queue) } satisfies QueueReport : null
})

interface QueueQuery {
  readonly after?: string | undefined
  readonly limit: number
  /** How many queues are read at a time. Fewer leave more turns to the other calls of an embedded node. Default: 4. */
  readonly concurrency?: number
}

/** Reads something of each queue of a page, and leaves out the nulls. */
export const visitQueues = <A>(
  kv: DistKv["Service"],
  prefix: string,
  { after, concurrency = 4, limit }: QueueQuery,
  read: (queue: NamedQueue) => Effect.Effect<A | null, ServiceError>
): Effect.Effect<Page<A>, ServiceError> =>
  Effect.gen(function*() {
    const start = after === undefined ? prefix : skipFolder(prefix + after)
    const folders = yield* Stream.runCollect(
      Stream.take(listFolders({ kv, note: (page) => page }, prefix, 1, start), limit + 1)
    )
    const shown = folders.slice(0, limit).map(({ folder }) => folder.slice(prefix.length))
    const queues = yield* Effect.forEach(
      shown.map((folder) => folder.slice(0, -1)).filter((name) => name === toSegment(unescape(name))),
      (name) => Effect.andThen(Effect.yieldNow, read(openQueue(kv, prefix, unescape(name)))),
      { concurrency }
    )
    const next = folders.length > limit ? shown.at(-1) ?? null : null
    return { items: queues.filter(Predicate.isNotNull), next }
  })

export const listQueues = (
  kv: DistKv["Service"],
  prefix: string,
  query: QueueQuery
): Effect.Effect<Page<QueueReport>, ServiceError> => visitQueues(kv, prefix, query, describeQueue)
