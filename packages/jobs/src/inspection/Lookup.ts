/** Finds one job by its id. All ids here are segments of keys. */
import type { Entry, ServiceError } from "@distkv/core/internal/contract"
import { idIn, readyOf, textOf } from "@distkv/core/internal/jobs"
import { Effect, Option, Stream } from "effect"
import { isStamp, readPlace, type StoredQueue, wallTime } from "../Layout.ts"
import {
  describeFailed,
  describeKept,
  describeRunning,
  describeUnclaimed,
  type Payload,
  toFailedPrefix
} from "./Describing.ts"
import type { JobDetails } from "./ManagementCalls.ts"

/** The `ready` key that an `element` entry names. */
export const toNamedKey = ({ ready }: StoredQueue, { key, value }: Payload): string =>
  `${ready}${readPlace(value)}/${idIn(key)}`

/** Scans the queue if the element names no place, as one of Effect's `PersistedQueue`, or a place that it has left. */
export const findReady = Effect.fnUntraced(function*(
  queue: StoredQueue,
  element: Entry,
  atRevision: number
): Effect.fn.Return<Entry | null, ServiceError> {
  const { entries: [named] } = yield* queue.kv.getMany([toNamedKey(queue, element)], { atRevision })
  if (named != null) return named
  const all = queue.kv.entries({ prefix: queue.ready, atRevision })
  return Option.getOrNull(yield* Stream.runHead(Stream.filter(all, ({ key }) => idIn(key) === idIn(element.key))))
})

/** What is stored under one id. */
interface JobEntries {
  /** The `element` entry, unless the job is settled. */
  readonly unfinished: Entry | null
  readonly claim: Entry | null
  /** For a failed job: the `<at>/<id>` of its `settled` key. */
  readonly handle: string | null
  /** It may belong to an earlier job with the same id. */
  readonly kept: Entry | null
  readonly revision: number
}

export const readEntries = Effect.fnUntraced(function*(
  queue: StoredQueue,
  id: string,
  atRevision?: number
): Effect.fn.Return<JobEntries, ServiceError> {
  const keys = [queue.element + id, queue.claim + id, queue.kept + id]
  const { entries, revision } = yield* queue.kv.getMany(keys, { atRevision })
  const [element = null, claim = null, kept = null] = entries
  const stamp = element === null ? "" : textOf(element.value.subarray(0, 64))
  const handle = isStamp(stamp) && stamp.startsWith("failed/") ? `${stamp.slice("failed/".length)}/${id}` : null
  return { unfinished: isStamp(stamp) ? null : element, claim, handle, kept, revision: atRevision ?? revision }
})

/** An unfinished or failed job goes before a kept completion, which is older. */
export const readDetails = Effect.fnUntraced(function*(
  queue: StoredQueue,
  { claim, handle, kept, revision: atRevision, unfinished }: JobEntries
): Effect.fn.Return<JobDetails | null, ServiceError> {
  if (handle !== null) {
    const { entries: [failed] } = yield* queue.kv.getMany([toFailedPrefix(queue) + handle], { atRevision })
    return failed == null ? null : describeFailed(queue, failed).job
  }
  if (unfinished === null) return (kept && describeKept(kept)?.job) ?? null
  const entry = yield* findReady(queue, unfinished, atRevision)
  const ready = entry && readyOf(queue, entry)
  if (claim !== null) return describeRunning(unfinished, ready, claim).job
  return ready && describeUnclaimed(unfinished, ready, yield* wallTime).job
})
