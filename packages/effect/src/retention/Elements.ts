/**
 * The elements that a run has given to a `DurableQueue`. The queue must remember each id exactly as long as the run
 * exists: without the id a replay would offer the element again, and with it a new run would wait for ever. So both are
 * deleted together or not at all, whichever part of retention is switched off.
 */
import { Guard, type Guards, Op, type Ops } from "@distkv/core"
import { defaultQueuePrefix, isStamp, queueAt, stampOf } from "@distkv/jobs/internal"
import { Effect, Predicate } from "effect"
import { ClusterRefused, textOf } from "../cluster/Failures.ts"
import type { Records } from "../cluster/Records.ts"
import { segment } from "../internal/Keys.ts"
import { durableQueuePrefix } from "../runs/Run.ts"

export interface ElementPass {
  readonly records: Records
  /** Null if it is not known. */
  readonly queuePrefix: string | null
  /** Elements that failed before this time are old. */
  readonly failedCutoff: number
}

export const noElement: { readonly guards: Guards; readonly ops: Ops } = { guards: [], ops: [] }

const refuseUnknownPrefix = (queue: string): ClusterRefused =>
  new ClusterRefused({
    reason: "Unreadable",
    message: `its element of ${JSON.stringify(queue)} must be deleted with it, but is not below ` +
      `"${defaultQueuePrefix}": give retention the queuePrefix of DistKvPersistedQueue.layer instead of null`
  })

/**
 * The deletion of the element that belongs to a deferred, if any. Null if the element keeps its run, because it is not
 * settled or has failed lately. A completed element is left to the request with its `answer`, which a failed one lacks.
 */
export const readElement = Effect.fnUntraced(function*(
  { failedCutoff, queuePrefix, records }: ElementPass,
  deferred: unknown,
  source: "answer" | "note",
  revision: number
) {
  if (!Predicate.isString(deferred) || !deferred.startsWith(durableQueuePrefix)) return noElement
  const end = deferred.lastIndexOf("/")
  const [name, id] = [deferred.slice(0, end), segment(deferred.slice(end + 1))]
  const queue = queueAt(records.kv, (queuePrefix ?? defaultQueuePrefix) + segment(name))
  const { entries: [entry] } = yield* records.get([queue.element + id], revision)
  if (entry == null) return queuePrefix === null ? yield* refuseUnknownPrefix(name) : noElement
  const stamp = textOf(entry)
  if (!isStamp(stamp)) return null
  const hasFailed = stamp.startsWith("failed/")
  if (hasFailed && stamp >= stampOf("failed", failedCutoff)) return null
  if (!hasFailed && source === "note") return noElement
  return {
    guards: [Guard.modRevision(entry.key, "=", entry.modRevision)],
    ops: [Op.delete(entry.key), Op.delete(`${queue.settled}${stamp}/${id}`)]
  }
})
