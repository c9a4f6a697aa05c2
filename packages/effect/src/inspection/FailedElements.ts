/** Lists the failed elements of a queue, and retries or drops them. */
import { type Entry, Guard, Op } from "@distkv/core"
import { Clock, Effect, Option, Result, Schema } from "effect"
import { unescape } from "../internal/Keys.ts"
import {
  decodeElement,
  encodeElement,
  idIn,
  isStamp,
  readyKey,
  readyValue,
  type StoredQueue,
  textOf
} from "../internal/queue/Layout.ts"
import { shorten } from "../internal/Refusals.ts"
import { toText } from "./Outcomes.ts"
import { toSegment } from "./Queues.ts"
import type { FailedElement, Page } from "./Reports.ts"

const decodeFailure = Schema.decodeOption(
  Schema.fromJsonString(Schema.Struct({ failure: Schema.Struct({ attempts: Schema.Int, cause: Schema.String }) }))
)

const toFolder = ({ settled }: StoredQueue): string => `${settled}failed/`

const describeElement = (queue: StoredQueue, { key, value }: Entry, length: number): FailedElement => {
  const text = textOf(value)
  const handle = key.slice(toFolder(queue).length)
  const stored = Result.getOrUndefined(decodeElement(text))
  const failure = Option.getOrUndefined(decodeFailure(text))?.failure
  return {
    handle,
    id: stored === undefined || stored.id.length > length ? unescape(idIn(key)) : stored.id,
    failedAt: /^\d{16}\//.test(handle) ? Number(handle.slice(0, 16)) : null,
    attempts: failure?.attempts ?? null,
    cause: failure === undefined ? null : shorten(failure.cause, length),
    payload: toText(stored === undefined ? text : stored.element, length)
  }
}

export interface FailedQuery {
  readonly after?: string | undefined
  readonly limit: number
  /** The most characters of a payload or cause. */
  readonly textLength: number
}

/** The latest first. So an element that is retried, and fails again, does not appear on a later page. */
export const listFailed = Effect.fnUntraced(function*(queue: StoredQueue, { after, limit, textLength }: FailedQuery) {
  const prefix = toFolder(queue)
  const { entries, more } = yield* queue.kv.list({ prefix, after: after && prefix + after, limit, reverse: true })
  const items = entries.map((entry) => describeElement(queue, entry, textLength))
  return { items, next: more ? items.at(-1)?.handle ?? null : null } satisfies Page<FailedElement>
})

/** The handle of the failed element with this id, or null. */
export const findFailed = Effect.fnUntraced(function*({ element, kv }: StoredQueue, id: string) {
  const { entries: [entry] } = yield* kv.getMany([element + toSegment(id)])
  const stamp = entry == null ? "" : textOf(entry.value)
  return isStamp(stamp) && stamp.startsWith("failed/") ? `${stamp.slice("failed/".length)}/${toSegment(id)}` : null
})

/** `gone`: the element has been retried, dropped or offered again meanwhile. */
export type Resolution = "done" | "gone" | "damaged"

/** `retry` makes the element ready, with all its attempts. `drop` deletes it, so that its id can be offered again. */
export const resolveFailed = Effect.fnUntraced(function*(queue: StoredQueue, handle: string, action: "retry" | "drop") {
  const id = idIn(handle)
  const { entries: [failed, element] } = yield* queue.kv.getMany([toFolder(queue) + handle, queue.element + id])
  if (failed == null) return "gone" satisfies Resolution
  // A foreign key must not take an element with it that only has the same id.
  const isOwn = element != null && `${textOf(element.value)}/${id}` === `failed/${handle}`
  const then: Array<Op> = [Op.delete(failed.key)]
  if (action === "drop" && isOwn) then.push(Op.delete(element.key))
  if (action === "retry") {
    const stored = decodeElement(textOf(failed.value))
    const value = Result.isSuccess(stored) ? yield* Effect.option(encodeElement(stored.success)) : Option.none()
    if (!isOwn || Option.isNone(value)) return "damaged" satisfies Resolution
    const visibleAt = Math.floor(yield* Clock.currentTimeMillis)
    const ready = { id, visibleAt, turn: 0, attempts: 0, bytes: Buffer.byteLength(value.value) }
    then.push(Op.set(element.key, value.value), Op.set(readyKey(queue, ready), readyValue(ready)))
  }
  const guards = [failed, ...isOwn ? [element] : []].map((one) => Guard.modRevision(one.key, "=", one.modRevision))
  const { succeeded } = yield* queue.kv.txn({ if: guards, then })
  return (succeeded ? "done" : "gone") satisfies Resolution
})
