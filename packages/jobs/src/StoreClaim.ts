/** Sends the claim that the store executes. */
import type { JobClaim, ServiceError, Txn } from "@distkv/core/internal/contract"
import { type ClaimResponse, findOwnTxn } from "@distkv/core/internal/jobs"
import { Effect } from "effect"
import type { StoredQueue } from "./Layout.ts"

export interface Claimed extends ClaimResponse {
  /** The revision that was searched, which is also that of the claims. */
  readonly revision: number
}

/** Makes the writes of `txn`, and then claims. Null if its guards do not hold. */
export const claimInStore = (
  { kv }: StoredQueue,
  claim: JobClaim,
  txn: Pick<Txn, "if" | "then"> = {}
): Effect.Effect<Claimed | null, ServiceError> =>
  Effect.map(
    findOwnTxn(kv)({ if: txn.if ?? [], then: txn.then, claim } as Txn),
    ({ responses, revision, succeeded }) => succeeded ? { ...responses.at(-1) as ClaimResponse, revision } : null
  )
