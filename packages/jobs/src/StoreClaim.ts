/** Sends the claim that the store executes, and finds out whether the cluster supports it. */
import type { JobClaim, ServiceError, Txn } from "@distkv/core/internal/contract"
import { type ClaimResponse, findOwnTxn, identifyStore, invalid, makeUpgradeClaim } from "@distkv/core/internal/jobs"
import { Effect } from "effect"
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
    findOwnTxn(kv)({ if: txn.if, then: txn.then, claim } as Txn),
    ({ responses, revision, succeeded }) =>
      succeeded ? { ...responses.at(-1) as ClaimResponse, revision, claimedAt: revision } : null
  )

/** For the error of a txn with only a claim. Older nodes refuse that in several words, but all as invalid. */
export const isUnsupported = (error: ServiceError): boolean =>
  error._tag === "InvalidRequest" && error.denied === undefined

export const explainUnsupported = (what: string, error: ServiceError): ServiceError =>
  isUnsupported(error)
    ? invalid(`${what} needs a version after 0.4.0 on all members (${error.message})`)
    : error

/** The txn that finishes the cluster's upgrade to level 1. `use` names the reason for the log. */
export const makeUpgradeRequest = (queue: string, use: string): Txn => ({ claim: makeUpgradeClaim(queue, use) }) as Txn

const supported = new WeakSet<object>()

/** For a call or option that only the store's claim obeys. A store is asked once. */
export const requireStoreClaims = ({ base, kv }: StoredQueue, use: string): Effect.Effect<void, ServiceError> =>
  Effect.suspend(() =>
    supported.has(identifyStore(kv)) ? Effect.void : Effect.mapBoth(kv.txn(makeUpgradeRequest(base, use)), {
      onFailure: (error) => explainUnsupported(use, error),
      onSuccess: () => void supported.add(identifyStore(kv))
    })
  )
