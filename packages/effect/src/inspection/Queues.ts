/** The queues below a prefix, with their numbers of jobs. */
import type { DistKv } from "@distkv/core"
import { isStored, queueAt, type StoredQueue, summarizeQueue } from "@distkv/core/internal"
import { Effect, Predicate, Stream } from "effect"
import { isHash, segment, unescape } from "../internal/Keys.ts"
import { listFolders, skipFolder } from "../runs/Indexes.ts"
import type { Page, QueueReport } from "./Reports.ts"

/** The segment for a name or id, which may be given as the hash that is shown for it. */
export const toSegment = (name: string): string => isHash(name) ? name : segment(name)

export const openQueue = (kv: DistKv["Service"], prefix: string, name: string): StoredQueue =>
  queueAt(kv, prefix + toSegment(name))

/** Null for a folder that is not a queue. */
const describeQueue = Effect.fnUntraced(function*(queue: StoredQueue, name: string) {
  return (yield* isStored(queue)) ? { name, ...yield* summarizeQueue(queue) } satisfies QueueReport : null
})

export const listQueues = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  prefix: string,
  { after, limit }: { readonly after?: string | undefined; readonly limit: number }
) {
  const start = after === undefined ? prefix : skipFolder(prefix + after)
  const folders = yield* Stream.runCollect(
    Stream.take(listFolders({ kv, note: (page) => page }, prefix, 1, start), limit + 1)
  )
  const shown = folders.slice(0, limit).map(({ folder }) => folder.slice(prefix.length))
  const queues = yield* Effect.forEach(
    shown.map((folder) => folder.slice(0, -1)).filter((name) => name === toSegment(unescape(name))),
    (name) => describeQueue(queueAt(kv, prefix + name), unescape(name)),
    { concurrency: 4 }
  )
  const next = folders.length > limit ? shown.at(-1) ?? null : null
  return { items: queues.filter(Predicate.isNotNull), next } satisfies Page<QueueReport>
})
