/** The two txns of an attempt: claiming elements, and ending a claim. Both are safe to repeat. */
import { Effect } from "effect"
import type { ServiceError } from "../../DistKvError.ts"
import { maxTxnOperations } from "../../domain/Command.ts"
import type { Entry } from "../../domain/Entry.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import { placeOf, type Ready, readyKey, readyValue, textOf } from "../../formats/JobRecord.ts"
import { LockHolder, maxHostLength } from "../../recipes/Holder.ts"
import { untilAvailable } from "../../recipes/Outages.ts"
import { isTransient } from "../../recipes/Store.ts"
import { Guard, Op, type Ops } from "../../Txn.ts"
import { addFailure, causeLength, type Failure, shorten } from "../Failure.ts"
import { type Element, readPlace, stampOf, type StoredQueue, wallTime } from "../Layout.ts"
import { joinWrites, type SharedTxn, type Write } from "../SharedTxns.ts"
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

export const operationsPerClaim = 3
export const maxClaims: number = Math.floor(maxTxnOperations / operationsPerClaim)
/** The elements of one txn, well below the limit for its response. */
const maxBytes = 4 * 1024 * 1024

/**
 * Claims the first candidates, as many as fit into a txn, and makes the writes of `riders` in the same txn. Returns
 * none, and has written nothing, if another process took one of them first, or if a rider may be at fault.
 */
export const claim = Effect.fnUntraced(function*(
  queue: StoredQueue,
  candidates: ReadonlyArray<Candidate>,
  lease: LeaseId,
  riders: ReadonlyArray<Write>,
  isSole: boolean
): Effect.fn.Return<ReadonlyArray<Claim>, ServiceError> {
  const { kv } = queue
  let bytes = 0
  const chosen = candidates
    .filter((one, index) => (bytes += one.bytes) <= maxBytes || index === 0)
    .map((one) => ({ ...one, attempts: one.attempts + 1 }))
  const { host, pid } = yield* LockHolder
  const start = yield* wallTime
  const claimant = JSON.stringify({ host: host?.slice(0, maxHostLength), pid, start })
  const gets = chosen.map(({ id }) => Op.get(queue.element + id))
  const sets = chosen.flatMap((one) => [
    Op.set(readyKey(queue, one), readyValue({ ...one, claimed: true, sole: isSole || undefined })),
    Op.set(queue.claim + one.id, claimant, { lease })
  ])
  const guards = chosen.flatMap((one) => [
    Guard.modRevision(readyKey(queue, one), "=", one.revision),
    Guard.absent(queue.claim + one.id)
  ])
  const claimsAt = (revision: number, elements: ReadonlyArray<Entry | null>) =>
    chosen.map((one, index) => ({ ...one, queue, lease, revision, stored: elements[index]?.value ?? new Uint8Array() }))

  const firstClaim = chosen.slice(0, 1).map(({ id }) => Op.get(queue.claim + id))
  const txn = kv.txn({ ...joinWrites([{ if: guards, then: [...gets, ...sets] }, ...riders]), else: firstClaim })
  const sent = Effect.catchIf(txn, isTransient, () => untilAvailable(kv, txn))
  const result = yield* riders.length === 0 ? sent : Effect.orElseSucceed(sent, () => null)
  if (result === null) return []
  if (result.succeeded) return claimsAt(result.revision, result.responses.slice(0, gets.length) as Array<Entry | null>)
  const [holder] = result.responses
  if (holder?.leaseId !== lease) return []
  // Only one fiber claims for a queue and lease. So this txn was executed before, and its reply was lost.
  return claimsAt(holder.modRevision, (yield* untilAvailable(kv, kv.txn({ then: gets }))).responses)
})

/** The writes that are stored with a completion. */
interface Commit {
  readonly ops: Ops
  /** The ending that takes the completion's place if the store refuses them. */
  readonly onRefusal: (error: ServiceError) => Effect.Effect<Ending>
}

export type Ending =
  | { readonly _tag: "Completed"; readonly element: Element; readonly commit?: Commit | undefined }
  | { readonly _tag: "Failed" } & Failure
  | { readonly _tag: "Retry"; readonly delayMs: number; readonly cause: string }
  /** The attempt does not count, and the element keeps its place. */
  | { readonly _tag: "Released" }

/** `room` is the most characters of a cause to store. */
const changesFor = (claim: Claim, ending: Ending, now: number, room: number): ReadonlyArray<Op> => {
  const { id, queue } = claim
  const ready = readyKey(queue, claim)
  const settle = (stamp: string, kept: Uint8Array | string) => [
    Op.delete(ready),
    Op.set(queue.element + id, stamp),
    Op.set(`${queue.settled}${stamp}/${id}`, kept)
  ]
  switch (ending._tag) {
    case "Completed": {
      const { isCustomId, remember } = ending.element
      if (!isCustomId) return [Op.delete(ready), Op.delete(queue.element + id)]
      const stamp = stampOf("completed", now)
      return remember === undefined
        ? settle(stamp, "")
        : [Op.delete(ready), Op.set(queue.element + id, stamp, { ttl: remember })]
    }
    case "Failed": {
      const failure = { attempts: ending.attempts, cause: shorten(ending.cause, room) }
      return settle(stampOf("failed", now), room === 0 ? claim.stored : addFailure(claim.stored, failure))
    }
    case "Retry": {
      const cause = room === 0 ? undefined : shorten(ending.cause, Math.min(room, causeLength.retried))
      const later = { ...claim, visibleAt: now + ending.delayMs, cause, losses: undefined }
      const set = Op.set(readyKey(queue, later), readyValue(later))
      // A txn cannot both delete and set a key.
      if (set.set.key === ready) return [set]
      const place = readPlace(claim.stored)
      if (place === "") return [Op.delete(ready), set]
      return [Op.delete(ready), set, Op.set(queue.element + id, textOf(claim.stored).replace(place, placeOf(later)))]
    }
    case "Released":
      return [Op.set(ready, readyValue({ ...claim, attempts: claim.attempts - 1 }))]
  }
}

/**
 * Changes nothing if the claim is gone: the element may belong to another worker by now. If the element nearly fills a
 * value, its cause is shortened or left out.
 */
export const endClaim = (
  sharedTxn: SharedTxn,
  claim: Claim,
  ending: Ending,
  room = causeLength.failed
): Effect.Effect<void, ServiceError> =>
  Effect.flatMap(wallTime, (now) => {
    const key = claim.queue.claim + claim.id
    const commit = ending._tag === "Completed" ? ending.commit?.ops ?? [] : []
    return sharedTxn({
      if: [Guard.modRevision(key, "=", claim.revision)],
      then: [...commit, Op.delete(key), ...changesFor(claim, ending, now, room)]
    }).pipe(
      Effect.catchTag(
        "InvalidRequest",
        (error) =>
          error.tooLarge === true && room > 0 && "cause" in ending
            ? endClaim(sharedTxn, claim, ending, Math.floor(room / 8))
            : Effect.fail(error)
      )
    )
  })
