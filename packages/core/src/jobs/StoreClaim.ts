/** Sends the claim that the store executes, and finds out whether the cluster supports it. */
import { Effect } from "effect"
import type { ServiceError } from "../DistKvError.ts"
import type { ClaimResponse, JobClaim } from "../domain/calls/JobClaim.ts"
import type { Key } from "../domain/Entry.ts"
import { invalid } from "../requests/Checks.ts"
import type { Txn } from "../Txn.ts"
import type { StoredQueue } from "./Layout.ts"

export interface Claimed extends ClaimResponse {
  /** The revision that was searched, and that of the claims. They differ only for the legacy claim. */
  readonly revision: number
  readonly claimedAt: number
}

/** Makes the writes of `txn`, and then claims. Null if its guards do not hold. */
export const claimInStore = (
  { kv }: StoredQueue,
  claim: JobClaim,
  txn: Pick<Txn, "if" | "then"> = {}
): Effect.Effect<Claimed | null, ServiceError> =>
  Effect.map(
    kv.txn({ if: txn.if, then: txn.then, claim } as Txn),
    ({ responses, revision, succeeded }) =>
      succeeded ? { ...responses.at(-1) as ClaimResponse, revision, claimedAt: revision } : null
  )

/** For the error of a txn with only a claim. Older nodes refuse that in several words, but all as invalid. */
export const isUnsupported = (error: ServiceError): boolean =>
  error._tag === "InvalidRequest" && error.denied === undefined

export const explainUnsupported = (what: string, error: ServiceError): ServiceError =>
  isUnsupported(error)
    ? invalid(`${what} needs a version after 0.4.0 on all members: finish the upgrade first (${error.message})`)
    : error

const supported = new WeakSet<StoredQueue["kv"]>()

/** For a call or option that only the store's claim obeys. A handle asks once, with a claim of no jobs. */
export const requireStoreClaims = (queue: StoredQueue, what: string): Effect.Effect<void, ServiceError> =>
  Effect.suspend(() => {
    if (supported.has(queue.kv)) return Effect.void
    const nothing = { lease: null, limit: 0, now: 0, maxRunning: 0, suspects: "stop", sole: false, after: [] } as const
    return Effect.mapBoth(claimInStore(queue, { ...nothing, queue: queue.base as Key, claimant: "{}" as Key }), {
      onFailure: (error) => explainUnsupported(what, error),
      onSuccess: () => void supported.add(queue.kv)
    })
  })
