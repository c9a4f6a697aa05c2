/** The queues below a prefix, with their numbers of elements. */
import type { DistKv } from "@distkv/core"
import { queueAt, readyOf, type StoredQueue } from "@distkv/core/internal"
import { Clock, Effect, Predicate, Stream } from "effect"
import { isHash, segment, unescape } from "../internal/Keys.ts"
import { listFolders, skipFolder } from "../runs/Indexes.ts"
import type { Page, QueueReport } from "./Reports.ts"

/** The segment for a name or id, which may be given as the hash that is shown for it. */
export const toSegment = (name: string): string => isHash(name) ? name : segment(name)

export const openQueue = (kv: DistKv["Service"], prefix: string, name: string): StoredQueue =>
  queueAt(kv, prefix + toSegment(name))

/** The job of a schedule is visible from time 0, and has its instant as its id. */
export const readDueTime = ({ id, visibleAt }: { readonly id: string; readonly visibleAt: number }): number =>
  visibleAt === 0 && id.endsWith(".000Z") ? Date.parse(id) || 0 : visibleAt

/** A queue exists only through its elements. */
export const isStored = Effect.fnUntraced(function*({ element, kv, settled }: StoredQueue) {
  const pages = yield* Effect.forEach([element, settled], (prefix) => kv.list({ prefix, limit: 1, keysOnly: true }))
  return pages.some(({ entries }) => entries.length > 0)
})

/** Null for a folder that is not a queue. */
const describeQueue = Effect.fnUntraced(function*(queue: StoredQueue, name: string) {
  const count = (prefix: string) =>
    Effect.map(queue.kv.list({ prefix, limit: 1, keysOnly: true, count: true }), ({ count = 0 }) => count)
  const { entries } = yield* queue.kv.list({ prefix: queue.element, limit: 1, keysOnly: true })
  const failed = yield* count(`${queue.settled}failed/`)
  if (entries.length + failed === 0) return null
  const now = yield* Clock.currentTimeMillis
  const { entries: first } = yield* queue.kv.list({ prefix: queue.ready })
  const oldest = first.flatMap((entry) => readyOf(queue, entry) ?? []).find((one) =>
    !one.claimed && one.visibleAt <= now
  )
  const claimed = yield* count(queue.claim)
  const waiting = Math.max(0, (yield* count(queue.ready)) - claimed)
  const oldestDueMs = oldest === undefined ? null : Math.max(0, (yield* Clock.currentTimeMillis) - readDueTime(oldest))
  return { name, waiting, running: claimed, failed, oldestDueMs } satisfies QueueReport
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
