/** Forgets settled elements, and retries or drops failed ones. */
import { Guard, maxTxnOperations, Op, type ServiceError } from "@distkv/core/internal/contract"
import {
  countUtf8Bytes,
  defaultPriority,
  idIn,
  parsePlace,
  placeOf,
  readyKey,
  readyValue,
  textOf
} from "@distkv/core/internal/jobs"
import { Effect, Option, Result } from "effect"
import {
  decodeElement,
  encodeElement,
  type Outcome,
  readPlace,
  stampOf,
  type StoredQueue,
  wallTime
} from "../Layout.ts"

/** Forgets the elements that were settled up to a time. The guards protect an id that is being offered again. */
export const forget = Effect.fnUntraced(function*(
  { element, kv, settled }: StoredQueue,
  outcome: Outcome,
  until: number
): Effect.fn.Return<void, ServiceError> {
  const range = { from: `${settled}${outcome}/`, to: settled + stampOf(outcome, until + 1) }
  const page = { ...range, keysOnly: true, limit: maxTxnOperations / 2 }
  while (true) {
    const { entries } = yield* kv.list(page)
    if (entries.length === 0) return
    // The two keys of a failed job may expire at different revisions, and its id may be used again in between.
    const { entries: stamps } = yield* kv.getMany(entries.map(({ key }) => element + idIn(key)))
    const own = stamps.flatMap((stamp, i) =>
      stamp != null && entries[i]!.key === `${settled}${textOf(stamp.value)}/${idIn(stamp.key)}` ? [stamp] : []
    )
    const found = [...entries, ...own]
    yield* kv.txn({
      if: found.map(({ key, modRevision }) => Guard.modRevision(key, "=", modRevision)),
      then: found.map(({ key }) => Op.delete(key))
    })
  }
})

/** `gone`: the element has been retried, dropped or offered again meanwhile. */
export type Resolution = "done" | "gone" | "damaged"

/**
 * `retry` makes the element ready, with all its attempts. `drop` deletes it, so that its id can be offered again. An
 * element that has failed after `untilRevision` counts as gone.
 */
export const resolveFailed = Effect.fnUntraced(function*(
  queue: StoredQueue,
  handle: string,
  action: "retry" | "drop",
  untilRevision: number = Infinity
) {
  const id = idIn(handle)
  const { entries: [failed, element] } = yield* queue.kv.getMany([
    `${queue.settled}failed/${handle}`,
    queue.element + id
  ])
  if (failed == null || failed.modRevision > untilRevision) return "gone" satisfies Resolution
  // A foreign key must not take an element with it that only has the same id.
  const isOwn = element != null && `${textOf(element.value)}/${id}` === `failed/${handle}`
  const then: Array<Op> = [Op.delete(failed.key)]
  if (action === "drop" && isOwn) then.push(Op.delete(element.key))
  if (action === "retry") {
    const stored = decodeElement(textOf(failed.value))
    const value = Result.isSuccess(stored) ? yield* Effect.option(encodeElement(stored.success)) : Option.none()
    if (!isOwn || Option.isNone(value)) return "damaged" satisfies Resolution
    const visibleAt = yield* wallTime
    const priority = parsePlace(readPlace(failed.value))?.priority ?? defaultPriority
    const place = placeOf({ priority, visibleAt, turn: 0 })
    const text = readPlace(failed.value) === "" ? value.value : `{"place":"${place}",${value.value.slice(1)}`
    const ready = { id, priority, visibleAt, turn: 0, attempts: 0, bytes: countUtf8Bytes(text) }
    then.push(Op.set(element.key, text), Op.set(readyKey(queue, ready), readyValue(ready)))
  }
  const guards = [failed, ...isOwn ? [element] : []].map((one) => Guard.modRevision(one.key, "=", one.modRevision))
  const { succeeded } = yield* queue.kv.txn({ if: guards, then })
  return (succeeded ? "done" : "gone") satisfies Resolution
})
