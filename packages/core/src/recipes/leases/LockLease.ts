/**
 * The lease of one contender. Unlike `DistKv.lease`, it records its last renewal, since a holder must stop well
 * before the end.
 */
import { Effect, Result, type Scope } from "effect"
import type { Lease } from "../../DistKv.ts"
import type { LeaseNotFound, ReadError } from "../../DistKvError.ts"
import type { LockError } from "../../DistKvRecipes.ts"
import { maxCallMs } from "../../domain/PeerMessage.ts"
import { warnSparingly } from "../../requests/Warnings.ts"
import { now, pauseAfter, retryUntil, sleepUntil, type Store } from "../Store.ts"
import { limitWait, type Revocation, revokeUntilStopped } from "./Revocation.ts"

/** A holder stops after two thirds of the ttl, so this rate lets it outlast an outage of half the ttl. */
const renewalsPerTtl = 6

/** A release waits for as long as the lease has left, within these bounds. */
const leastReleaseMs = 500
const mostReleaseMs = 5000

export interface LockLease extends Lease {
  /** When the last acknowledged grant or keep-alive was sent. The lease lasts at least `ttl` from then. */
  renewedAt: number
}

/** Grants a lease, and revokes it when the scope closes. A grant whose reply is lost has no keys, and expires. */
export const grantLease = (
  kv: Store,
  ttl: number,
  deadline: number
): Effect.Effect<LockLease, LockError, Scope.Scope> => {
  const attempt = (timeout: number): Effect.Effect<LockLease, LockError> =>
    Effect.zipWith(now, kv.leases.grant({ ttl }, { timeout }), (renewedAt, lease) => ({ ...lease, renewedAt })).pipe(
      Effect.catchTags({ LeaseExists: () => attempt(timeout), CompareFailed: Effect.die })
    )
  const revoke = (lease: LockLease) =>
    awaitRevocation(kv, lease, revokeUntilStopped(kv, (timeout) => kv.leases.revoke(lease.id, { timeout })))
  return Effect.acquireRelease(retryUntil(kv, deadline, attempt), revoke, { interruptible: true })
}

/** Waits for a limited time, and warns if the lease may still exist. */
export const awaitRevocation = Effect.fnUntraced(function*(
  kv: Store,
  { id, renewedAt, ttl }: LockLease,
  revocation: Revocation
): Effect.fn.Return<void> {
  const waitMs = Math.max(leastReleaseMs, Math.min(mostReleaseMs, renewedAt + ttl - (yield* now)))
  const reason = yield* limitWait(revocation, waitMs)
  if (reason !== null) {
    yield* warnSparingly(kv, "revocation", `could not revoke lease ${id}, so its lock may stay: ${reason}`)
  }
})

/** Renews the lease once, however many attempts that takes. */
export const renew = Effect.fnUntraced(function*(
  kv: Store,
  lease: LockLease
): Effect.fn.Return<void, ReadError | LeaseNotFound> {
  // A later answer would be too late for a holder. Within this time, `keepAlive` makes several attempts.
  const timeout = Math.min(maxCallMs, Math.ceil(lease.ttl / 2))
  while (true) {
    const sentAt = yield* now
    const result = yield* Effect.result(kv.leases.keepAlive(lease.id, { timeout }))
    if (Result.isSuccess(result)) {
      lease.renewedAt = Math.max(lease.renewedAt, sentAt)
      return
    }
    yield* pauseAfter(kv, result.failure)
  }
})

export const nextRenewal = ({ renewedAt, ttl }: LockLease): number => renewedAt + ttl / renewalsPerTtl

export const keepRenewing = (kv: Store, lease: LockLease): Effect.Effect<never, ReadError | LeaseNotFound> =>
  Effect.forever(Effect.andThen(sleepUntil(() => nextRenewal(lease)), renew(kv, lease)))
