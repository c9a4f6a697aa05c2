/** Lists the failed elements of a queue. */
import type { Entry } from "@distkv/core"
import { decodeElement, idIn, isStamp, type StoredQueue, textOf } from "@distkv/core/internal"
import { Effect, Option, Result, Schema } from "effect"
import { unescape } from "../internal/Keys.ts"
import { shorten } from "../internal/Refusals.ts"
import { toText } from "./Outcomes.ts"
import { toSegment } from "./Queues.ts"
import type { FailedElement, Page } from "./Reports.ts"

const decodeFailure = Schema.decodeOption(
  Schema.fromJsonString(Schema.Struct({ failure: Schema.Struct({ attempts: Schema.Int, cause: Schema.String }) }))
)

const toFolder = ({ settled }: StoredQueue): string => `${settled}failed/`

export const describeElement = (queue: StoredQueue, { key, value }: Entry, length: number): FailedElement => {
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
