/** Adds elements to a queue. */
import { Guard, Op, type Ops, type ServiceError, type SetOp } from "@distkv/core/internal/contract"
import { countUtf8Bytes, defaultPriority, placeOf, readyKey, readyValue, textOf } from "@distkv/core/internal/jobs"
import { Effect } from "effect"
import { isStamp, type StoredQueue } from "./Layout.ts"
import { segment } from "./Segments.ts"

export interface NewJob {
  readonly id: string
  /** The payload; empty if the job has none. */
  readonly json: string
  readonly visibleAt: number
  readonly turn: number
  /** Milliseconds. */
  readonly remember?: number
  readonly priority?: number
  readonly attempts?: number | undefined
  readonly addedAt?: number
  readonly traceparent?: string | undefined
}

/** The entries of a new element, whose `element` entry has this value. */
export const makeElementOps = (
  queue: StoredQueue,
  { id, priority = defaultPriority, turn, visibleAt }: Pick<NewJob, "id" | "priority" | "turn" | "visibleAt">,
  value: string
): ReadonlyArray<SetOp> => {
  const ready = { id: segment(id), priority, visibleAt, turn, attempts: 0, bytes: countUtf8Bytes(value) }
  return [Op.set(queue.element + ready.id, value), Op.set(readyKey(queue, ready), readyValue(ready))]
}

/** The id must be free. `isCustomId` tells the worker to remember it after the job's end. */
export const makeAddOps = (queue: StoredQueue, job: NewJob): ReadonlyArray<SetOp> => {
  const { addedAt, attempts, id, json, priority = defaultPriority, remember = 0, traceparent, turn, visibleAt } = job
  const place = placeOf({ priority, turn, visibleAt })
  const head = { place, id, isCustomId: remember > 0, remember: remember || undefined, attempts, addedAt, traceparent }
  return makeElementOps(
    queue,
    job,
    json === "" ? JSON.stringify(head) : `${JSON.stringify(head).slice(0, -1)},"element":${json}}`
  )
}

/** Returns false if the id belongs to an unfinished element, or to a settled one whose stamp `blocks` it. */
export const addUnlessKnown = Effect.fnUntraced(function*(
  queue: StoredQueue,
  id: string,
  add: Ops,
  blocks: (stamp: string) => boolean
): Effect.fn.Return<boolean, ServiceError> {
  const key = queue.element + segment(id)
  let revision = 0
  let then = add
  while (true) {
    const result = yield* queue.kv.txn({ if: [Guard.modRevision(key, "=", revision)], then, else: [Op.get(key)] })
    if (result.succeeded) return true
    const [known] = result.responses
    const stamp = known === null ? null : textOf(known.value)
    if (stamp !== null && (!isStamp(stamp) || blocks(stamp))) return false
    revision = known?.modRevision ?? 0
    then = stamp === null ? add : [...add, Op.delete(`${queue.settled}${stamp}/${segment(id)}`)]
  }
})
