/** Lists the jobs of a queue that are not settled. */
import type { Entry } from "@distkv/core"
import {
  decodeElement,
  idIn,
  readClaimant,
  readyOf,
  shorten,
  sortable,
  type StoredQueue,
  textOf,
  unescape
} from "@distkv/core/internal"
import { Array as Arr, Clock, Effect, Result } from "effect"
import { skipFolder } from "../runs/Indexes.ts"
import type { FailedQuery } from "./FailedElements.ts"
import { toText } from "./Outcomes.ts"
import { readDueTime } from "./Queues.ts"
import type { JobReport, OpenState, Page } from "./Reports.ts"

/** Each payload may have 1 MiB, and the answer to a read is limited. */
const payloadsPerRead = 4
/** Running jobs lie among the waiting ones. A page passes over this many reads of them at most. */
const maxReads = 32
const keysPerRead = 128

/** `entry` is the job's claim if it runs, and otherwise its `ready` entry. */
const describeJob = (queue: StoredQueue, entry: Entry, element: Entry | null, length: number): JobReport => {
  const text = element === null ? "" : textOf(element.value)
  const stored = Result.getOrUndefined(decodeElement(text))
  const claimant = entry.key.startsWith(queue.claim) ? readClaimant(entry.value) : null
  const ready = claimant === null ? readyOf(queue, entry) : null
  return {
    id: stored === undefined || stored.id.length > length ? unescape(idIn(entry.key)) : stored.id,
    payload: toText(stored === undefined ? text : stored.element, length),
    dueAt: ready && readDueTime(ready),
    attempts: ready?.attempts ?? null,
    cause: ready?.cause === undefined ? null : shorten(ready.cause, length),
    startedAt: claimant?.start ?? null,
    host: claimant?.host === undefined ? null : shorten(claimant.host, length),
    pid: claimant?.pid ?? null
  }
}

const dropClaimed = Effect.fnUntraced(function*(queue: StoredQueue, page: ReadonlyArray<Entry>, atRevision: number) {
  const ready = page.filter((entry) => readyOf(queue, entry) !== null)
  if (ready.length === 0) return ready
  const { entries } = yield* queue.kv.getMany(ready.map(({ key }) => queue.claim + idIn(key)), { atRevision })
  return ready.filter((_, index) => entries[index] === null)
})

/** Running jobs are in the order of their ids, and the others in the order of their due times. */
export const listJobs = Effect.fnUntraced(function*(queue: StoredQueue, state: OpenState, query: FailedQuery) {
  const { kv } = queue
  const folder = state === "running" ? queue.claim : queue.ready
  const future = queue.ready + sortable((yield* Clock.currentTimeMillis) + 1)
  const range = { from: state === "delayed" ? future : folder, to: state === "waiting" ? future : skipFolder(folder) }
  const items: Array<JobReport> = []
  let after = query.after && folder + query.after
  for (let reads = 0; reads < maxReads && items.length < query.limit; reads++) {
    const { entries, more, revision: atRevision } = yield* kv.list({ ...range, after, limit: keysPerRead })
    const found = state === "running" ? entries : yield* dropClaimed(queue, entries, atRevision)
    const shown = found.slice(0, query.limit - items.length)
    for (const part of Arr.chunksOf(shown, payloadsPerRead)) {
      const elements = yield* kv.getMany(part.map(({ key }) => queue.element + idIn(key)), { atRevision })
      items.push(...Arr.zipWith(part, elements.entries, (one, its) => describeJob(queue, one, its, query.textLength)))
    }
    after = (shown.length < found.length ? shown : more ? entries : []).at(-1)?.key
    if (after === undefined) break
  }
  return { items, next: after?.slice(folder.length) ?? null } satisfies Page<JobReport>
})
