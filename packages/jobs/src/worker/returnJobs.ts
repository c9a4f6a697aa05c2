/** Gives back the jobs of a process that exits, whose own workers can no longer run. */
import type { DistKv, LeaseId, ServiceError } from "@distkv/core/internal/contract"
import { findQueueOfClaim, untilAvailable } from "@distkv/core/internal/jobs"
import { Effect } from "effect"
import { queueAt } from "../Layout.ts"
import { storeMark } from "./Completer.ts"
import { HeldClaims } from "./HeldClaims.ts"

const markClaims = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  lease: LeaseId
): Effect.fn.Return<void, ServiceError> {
  const { keys } = yield* kv.leases.get(lease)
  for (const base of new Set(keys.flatMap((key) => findQueueOfClaim(key) ?? []))) {
    const claims = yield* new HeldClaims(queueAt(kv, base), () => undefined).recover(lease)
    yield* Effect.forEach(claims, (claim) => storeMark(claim, true), { concurrency: "unbounded", discard: true })
  }
})

/** Revokes the process's lease. Unless the exit `isOrderly`, its jobs count as lost, since one may have caused it. */
export const returnJobs = (
  kv: DistKv["Service"],
  lease: LeaseId,
  isOrderly: boolean
): Effect.Effect<unknown, ServiceError> =>
  Effect.catchTag(
    untilAvailable(kv, Effect.flatMap(isOrderly ? markClaims(kv, lease) : Effect.void, () => kv.leases.revoke(lease))),
    "LeaseNotFound",
    () => Effect.void
  )
