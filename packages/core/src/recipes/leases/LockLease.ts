/** Grants and revokes the lease of one contender for a lock. */
import { Effect, type Scope } from "effect"
import type { LockError } from "../../DistKvRecipes.ts"
import { warnSparingly } from "../../requests/Warnings.ts"
import { now, retryUntil, type Store } from "../Store.ts"
import type { RenewedLease } from "./Renewal.ts"
import { limitWait, type Revocation, revokeUntilStopped } from "./Revocation.ts"

/** A release waits for as long as the lease has left, within these bounds. */
const leastReleaseMs = 500
const mostReleaseMs = 5000

/** Grants a lease, and revokes it when the scope closes. A grant whose reply is lost has no keys, and expires. */
export const grantLease = (
  kv: Store,
  ttl: number,
  deadline: number
): Effect.Effect<RenewedLease, LockError, Scope.Scope> => {
  const attempt = (timeout: number): Effect.Effect<RenewedLease, LockError> =>
    Effect.zipWith(now, kv.leases.grant({ ttl }, { timeout }), (renewedAt, lease) => ({ ...lease, renewedAt })).pipe(
      Effect.catchTags({ LeaseExists: () => attempt(timeout), CompareFailed: Effect.die })
    )
  const revoke = (lease: RenewedLease) =>
    awaitRevocation(kv, lease, revokeUntilStopped(kv, (timeout) => kv.leases.revoke(lease.id, { timeout })))
  return Effect.acquireRelease(retryUntil(kv, deadline, attempt), revoke, { interruptible: true })
}

/** Waits for a limited time, and warns if the lease may still exist. */
export const awaitRevocation = Effect.fnUntraced(function*(
  kv: Store,
  { id, renewedAt, ttl }: RenewedLease,
  revocation: Revocation
): Effect.fn.Return<void> {
  const waitMs = Math.max(leastReleaseMs, Math.min(mostReleaseMs, renewedAt + ttl - (yield* now)))
  const reason = yield* limitWait(revocation, waitMs)
  if (reason !== null) {
    yield* warnSparingly(kv, "revocation", `could not revoke lease ${id}, so its lock may stay: ${reason}`)
  }
})
