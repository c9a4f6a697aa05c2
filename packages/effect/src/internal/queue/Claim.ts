/** The two txns of an attempt: claiming elements, and ending a claim. Both are safe to repeat. */
import { type Entry, Guard, type LeaseId, maxTxnOperations, Op, type ServiceError } from "@distkv/core"
import { Clock, Effect } from "effect"
import { untilAvailable } from "../Outages.ts"
import { type Ready, readyKey, readyValue, stampOf, type StoredQueue } from "./Layout.ts"
import type { Candidate } from "./Search.ts"

/** `attempts` includes this one. */
export interface Claim extends Ready {
  readonly queue: StoredQueue
  readonly lease: LeaseId
  /** The `modRevision` of the `claim` entry. */
  readonly revision: number
  /** The value of the `element` entry; empty if that is missing. */
  readonly stored: Uint8Array
}

/** Each claim takes three operations. */
export const maxClaims: number = Math.floor(maxTxnOperations / 3)
/** The elements of one txn, well below the limit for its response. */
const maxBytes = 4 * 1024 * 1024

/** Claims the first candidates, as many as fit into a txn. Returns none if another process took one of them first. */
export const claim = Effect.fnUntraced(function*(
  queue: StoredQueue,
  candidates: ReadonlyArray<Candidate>,
  lease: LeaseId
): Effect.fn.Return<ReadonlyArray<Claim>, ServiceError> {
  const { kv } = queue
  let bytes = 0
  const chosen = candidates
    .filter((one, index) => (bytes += one.bytes) <= maxBytes || index === 0)
    .map((one) => ({ ...one, attempts: one.attempts + 1 }))
  const gets = chosen.map(({ id }) => Op.get(queue.element + id))
  const sets = chosen.flatMap((one) => [
    Op.set(readyKey(queue, one), readyValue(one)),
    Op.set(queue.claim + one.id, "", { lease })
  ])
  const guards = chosen.flatMap((one) => [
    Guard.modRevision(readyKey(queue, one), "=", one.revision),
    Guard.absent(queue.claim + one.id)
  ])
  const claimsAt = (revision: number, elements: ReadonlyArray<Entry | null>) =>
    chosen.map((one, index) => ({ ...one, queue, lease, revision, stored: elements[index]?.value ?? new Uint8Array() }))

  const firstClaim = chosen.slice(0, 1).map(({ id }) => Op.get(queue.claim + id))
  const result = yield* untilAvailable(kv, kv.txn({ if: guards, then: [...gets, ...sets], else: firstClaim }))
  if (result.succeeded) return claimsAt(result.revision, result.responses.slice(0, gets.length) as Array<Entry | null>)
  const [holder] = result.responses
  if (holder?.leaseId !== lease) return []
  // Only one fiber claims for a queue and lease. So this txn was executed before, and its reply was lost.
  return claimsAt(holder.modRevision, (yield* untilAvailable(kv, kv.txn({ then: gets }))).responses)
})

export type Ending =
  | { readonly _tag: "Completed"; readonly isCustomId: boolean }
  | { readonly _tag: "Failed" }
  | { readonly _tag: "Retry"; readonly delayMs: number }
  /** The attempt does not count, and the element keeps its place. */
  | { readonly _tag: "Released" }

const changesFor = (claim: Claim, ending: Ending, now: number): ReadonlyArray<Op> => {
  const { id, queue } = claim
  const ready = readyKey(queue, claim)
  const settle = (stamp: string, kept: Uint8Array | string) => [
    Op.delete(ready),
    Op.set(queue.element + id, stamp),
    Op.set(`${queue.settled}${stamp}/${id}`, kept)
  ]
  switch (ending._tag) {
    case "Completed":
      return ending.isCustomId
        ? settle(stampOf("completed", now), "")
        : [Op.delete(ready), Op.delete(queue.element + id)]
    case "Failed":
      return settle(stampOf("failed", now), claim.stored)
    case "Retry": {
      const later = readyKey(queue, { ...claim, visibleAt: Math.floor(now) + ending.delayMs })
      // A txn cannot both delete and set a key.
      return later === ready ? [] : [Op.delete(ready), Op.set(later, readyValue(claim))]
    }
    case "Released":
      return [Op.set(ready, readyValue({ ...claim, attempts: claim.attempts - 1 }))]
  }
}

/** Changes nothing if the claim is gone: the element may belong to another worker by now. */
export const endClaim = (claim: Claim, ending: Ending): Effect.Effect<void, ServiceError> =>
  Effect.flatMap(Clock.currentTimeMillis, (now) => {
    const key = claim.queue.claim + claim.id
    return Effect.asVoid(claim.queue.kv.txn({
      if: [Guard.modRevision(key, "=", claim.revision)],
      then: [Op.delete(key), ...changesFor(claim, ending, now)]
    }))
  })
