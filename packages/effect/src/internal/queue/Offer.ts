/** Adding an element to a queue. */
import { Guard, type ServiceError } from "@distkv/core"
import { addUnlessKnown, encodeElement, makeElementOps, type SharedTxn, type StoredQueue } from "@distkv/jobs/internal"
import { Clock, Duration, Effect, type Schema } from "effect"
import type { PersistedQueue } from "effect/persistence"
import { segment } from "../Keys.ts"
import { toJson } from "../Refusals.ts"

type Offer = Parameters<PersistedQueue.PersistedQueueStore["Service"]["offer"]>[0]

/** One commit, or two if a settled id is used again. */
export const offer = Effect.fnUntraced(function*(
  queue: StoredQueue,
  { deduplicate, delay = Duration.zero, element, id, isCustomId }: Offer,
  turn: number,
  sharedTxn: SharedTxn
): Effect.fn.Return<void, ServiceError | Schema.SchemaError> {
  yield* toJson({ element })
  const value = yield* encodeElement({ id, isCustomId, element })
  const visibleAt = Math.floor(yield* Clock.currentTimeMillis) + Duration.toMillis(delay)
  const add = makeElementOps(queue, { id, visibleAt, turn }, value)
  yield* deduplicate === "untilExecuted"
    ? addUnlessKnown(queue, id, add, () => false)
    : sharedTxn({ if: [Guard.absent(queue.element + segment(id))], then: add })
})
