/** The ways in which a claim ends, and the writes for each. */
import { Op, type Ops, type ServiceError } from "@distkv/core/internal/contract"
import { placeOf, readyKey, readyValue, sortable, textOf, toDelayed, toReturned } from "@distkv/core/internal/jobs"
import type { Effect } from "effect"
import { addFailure, causeLength, shorten } from "../Failure.ts"
import { type Completion, type Element, readPlace, stampOf } from "../Layout.ts"
import { type Claim, findHungKey } from "./Claim.ts"

interface Completed {
  readonly _tag: "Completed"
  readonly element: Element
  /** The writes of the handler, and the ending that takes the completion's place if the store refuses them. */
  readonly commit?:
    | { readonly ops: Ops; readonly onRefusal: (error: ServiceError) => Effect.Effect<Ending> }
    | undefined
  /** For `keepCompleted`: its milliseconds, and the values to keep. */
  readonly keep?: { readonly ttl: number } & Pick<Completion, "element" | "result" | "lostResult"> | undefined
}

interface Unsuccessful {
  readonly cause: string
  /** The most characters of the cause to store, if the usual number has not fitted. */
  readonly room?: number
  /** True if the handler goes on after its timeout. */
  readonly isHung?: boolean
}

export type Ending =
  | Completed
  /** The store deletes the job after `ttl` milliseconds, even if its queue has no worker by then. */
  | { readonly _tag: "Failed"; readonly attempts: number; readonly ttl?: number | undefined } & Unsuccessful
  | { readonly _tag: "Retry"; readonly delayMs: number } & Unsuccessful
  /** The attempt does not count, and the job keeps its place. */
  | { readonly _tag: "Released" }

/** The most operations that a completion has beside those of its commit. */
export const countCompletionOps = (isKept: boolean): number => isKept ? 6 : 4

const settle = (claim: Claim, stamp: string, kept: Uint8Array | string, ttl?: number): Ops => [
  Op.delete(readyKey(claim.queue, claim)),
  Op.set(claim.queue.element + claim.id, stamp, { ttl }),
  Op.set(`${claim.queue.settled}${stamp}/${claim.id}`, kept, { ttl })
]

const complete = (claim: Claim, { isCustomId, remember }: Element, now: number): Ops => {
  const [key, stamp] = [claim.queue.element + claim.id, stampOf("completed", now)]
  if (isCustomId && remember === undefined) return settle(claim, stamp, "")
  return [Op.delete(readyKey(claim.queue, claim)), isCustomId ? Op.set(key, stamp, { ttl: remember }) : Op.delete(key)]
}

const keepCompletion = (claim: Claim, { element: { addedAt, id }, keep }: Completed, completedAt: number): Ops => {
  if (keep === undefined) return []
  const { attempts, cause, claimant, priority, queue, visibleAt: dueAt } = claim
  const { ttl, ...values } = keep
  const kept: Completion = { id, priority, attempts, cause, addedAt, dueAt, completedAt, ...values }
  return [
    Op.set(queue.kept + claim.id, JSON.stringify({ ...JSON.parse(claimant), ...kept }), { ttl }),
    Op.set(`${queue.keptAt}${sortable(completedAt)}/${claim.id}`, "", { ttl })
  ]
}

const delay = (claim: Claim, visibleAt: number, cause: string | undefined): Ops => {
  const { id, queue, stored } = claim
  const [before, later] = [readyKey(queue, claim), { ...claim, visibleAt }]
  const set = Op.set(readyKey(queue, later), readyValue(toDelayed(claim, cause)))
  // A txn cannot both delete and set a key.
  if (set.set.key === before) return [set]
  const place = readPlace(stored)
  if (place === "") return [Op.delete(before), set]
  return [Op.delete(before), set, Op.set(queue.element + id, textOf(stored).replace(place, placeOf(later)))]
}

/** All writes of an ending but the deletion of the `claim` entry. */
export const listChanges = (claim: Claim, ending: Ending, now: number): Ops => {
  if (ending._tag === "Released") return [Op.set(readyKey(claim.queue, claim), readyValue(toReturned(claim)))]
  if (ending._tag === "Completed") {
    return [...ending.commit?.ops ?? [], ...complete(claim, ending.element, now), ...keepCompletion(claim, ending, now)]
  }
  const room = Math.min(ending.room ?? Infinity, causeLength[ending._tag === "Retry" ? "retried" : "failed"])
  const cause = room === 0 ? undefined : shorten(ending.cause, room)
  const hung = ending.isHung === true ? [Op.set(findHungKey(claim), claim.claimant, { lease: claim.lease })] : []
  if (ending._tag === "Retry") return [...delay(claim, now + ending.delayMs, cause), ...hung]
  const kept = cause === undefined ? claim.stored : addFailure(claim.stored, { attempts: ending.attempts, cause })
  return [...settle(claim, stampOf("failed", now), kept, ending.ttl), ...hung]
}

/** The ending without the dispensable part that the store may have refused. Null if it has no such part. */
export const reduceEnding = (ending: Ending, error: ServiceError): Ending | null => {
  const isTooLarge = error._tag === "InvalidRequest" && error.tooLarge === true
  if (ending._tag === "Released") return null
  if (ending._tag === "Completed") {
    const { keep } = ending
    if (keep === undefined || !(isTooLarge || error._tag === "StorageFull")) return null
    const { element, lostResult, result, ttl } = keep
    if (result === undefined) return { ...ending, keep: element === undefined ? undefined : { ttl, lostResult } }
    return { ...ending, keep: { ttl, element, lostResult: isTooLarge ? "it is too large" : "the store was full" } }
  }
  if (ending.isHung === true && error._tag === "LeaseNotFound") return { ...ending, isHung: false }
  const { room = causeLength.failed } = ending
  return isTooLarge && room > 0 ? { ...ending, room: Math.floor(room / 8) } : null
}
