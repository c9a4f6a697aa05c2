/** Adding an element to a queue. */
import { Guard, Op, type ServiceError } from "@distkv/core"
import {
  encodeElement,
  isStamp,
  readyKey,
  readyValue,
  type SharedTxn,
  type StoredQueue,
  textOf
} from "@distkv/core/internal"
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
  const ready = { id: segment(id), visibleAt, turn, attempts: 0, bytes: Buffer.byteLength(value) }
  const key = queue.element + ready.id
  const add = [Op.set(key, value), Op.set(readyKey(queue, ready), readyValue(ready))]
  if (deduplicate !== "untilExecuted") return yield* sharedTxn({ if: [Guard.absent(key)], then: add })

  let revision = 0
  let then: ReadonlyArray<Op> = add
  while (true) {
    const result = yield* queue.kv.txn({ if: [Guard.modRevision(key, "=", revision)], then, else: [Op.get(key)] })
    if (result.succeeded) return
    const [known] = result.responses
    const stamp = known === null ? null : textOf(known.value)
    if (stamp !== null && !isStamp(stamp)) return
    revision = known?.modRevision ?? 0
    then = stamp === null ? add : [...add, Op.delete(`${queue.settled}${stamp}/${ready.id}`)]
  }
})
