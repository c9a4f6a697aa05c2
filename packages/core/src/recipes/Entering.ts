/**
 * Enters a queue with a new lease, which is revoked when the scope closes. One txn grants the lease and writes the
 * entry. If that is refused, or a wrapper of the service drops the grant, the lease is granted first.
 *
 * Invariant: an id is sent in one txn only. If that txn's outcome is unknown, the id is never used to hold: the txn
 * could arrive after the lease has ended and grant it again, and a renewal would then prove nothing.
 */
import { Effect, Fiber, Scope } from "effect"
import type { Leases } from "../DistKv.ts"
import type { LockError } from "../DistKvRecipes.ts"
import { maxCallMs } from "../domain/PeerMessage.ts"
import { awaitRevocation } from "./leases/LockLease.ts"
import { drawLeaseId } from "./leases/RandomIds.ts"
import type { RenewedLease } from "./leases/Renewal.ts"
import { revokeUntilStopped } from "./leases/Revocation.ts"
import { type Claim, type EnterError, lockLost, type Place, type Queues } from "./Queues.ts"
import { now, retryUntil, type Store } from "./Store.ts"

interface Entered {
  readonly lease: RenewedLease
  readonly place: Place
}

/**
 * Revokes a lease whose txn may still be under way. If the lease does not exist, an empty one takes its id, so that
 * the txn is refused. That one expires when no call can be waiting any more.
 */
const makeFence = ({ leases }: Store) => {
  let hasGranted = false
  const fence = (id: number, timeout: number): Effect.Effect<void, Effect.Error<ReturnType<Leases["revoke"]>>> =>
    leases.revoke(id, { timeout }).pipe(
      Effect.as(true),
      Effect.catchTag("LeaseNotFound", () => Effect.succeed(false)),
      Effect.flatMap((existed) => {
        if (existed && !hasGranted) return Effect.void
        hasGranted = true
        return leases.grant({ id, ttl: maxCallMs }, { timeout }).pipe(
          Effect.asVoid,
          Effect.catchTag("LeaseExists", () => fence(id, timeout))
        )
      })
    )
  return fence
}

/** The attempts of one contender. */
class Attempts {
  /** The lease of the latest txn, unless it is known not to exist. */
  private lease: RenewedLease | null = null
  /** Not null while the outcome of that txn is unknown. */
  private fence: ReturnType<typeof makeFence> | null = null
  private latest: Fiber.Fiber<Entered, EnterError> | null = null
  private isClosed = false
  private readonly queues: Queues
  private readonly claim: Claim
  private readonly ttl: number

  constructor(queues: Queues, claim: Claim, ttl: number) {
    this.queues = queues
    this.claim = claim
    this.ttl = ttl
  }

  /** The attempt goes on if the caller is interrupted, so that its outcome becomes known. */
  attempt(timeout: number): Effect.Effect<Entered, EnterError> {
    return Effect.uninterruptibleMask((restore) =>
      Effect.flatMap(
        Effect.forkDetach(this.send(timeout), { startImmediately: true }),
        (fiber) => restore(Fiber.join(this.latest = fiber))
      )
    )
  }

  close(): Effect.Effect<void> {
    this.isClosed = true
    const { latest, queues: { kv } } = this
    if (this.lease === null) return Effect.void
    const revocation = Effect.suspend(() => {
      const { fence, lease } = this
      if (lease === null) return Effect.succeed(null)
      return revokeUntilStopped(kv, (timeout) => fence?.(lease.id, timeout) ?? kv.leases.revoke(lease.id, { timeout }))
    })
    return awaitRevocation(
      kv,
      this.lease,
      latest === null ? revocation : Effect.andThen(Fiber.await(latest), revocation)
    )
  }

  private send(timeout: number): Effect.Effect<Entered, EnterError> {
    const { claim, fence, lease: earlier, queues, ttl } = this
    if (fence !== null && earlier !== null) {
      return Effect.flatMap(now, (startedAt) =>
        fence(earlier.id, timeout).pipe(
          Effect.catchTag("CompareFailed", Effect.die),
          Effect.andThen(now),
          Effect.flatMap((at) => {
            this.lease = this.fence = null
            return this.send(Math.max(1, Math.floor(startedAt + timeout - at)))
          })
        ))
    }
    return Effect.flatMap(Effect.zip(drawLeaseId, now), ([id, renewedAt]) => {
      if (this.isClosed) return Effect.fail(lockLost(claim, "it was released"))
      const lease = this.lease = { id, ttl, renewedAt }
      this.fence = makeFence(queues.kv)
      return Effect.matchEffect(queues.write(claim, id, timeout, ttl), {
        onSuccess: (place) => {
          this.fence = null
          return Effect.succeed({ lease, place })
        },
        onFailure: (error) => {
          if (error.applied === "no") this.lease = this.fence = null
          return Effect.fail(error)
        }
      })
    })
  }
}

/** Null if the txn was refused, and the lease must be granted separately. */
export const enterWithGrant = (
  queues: Queues,
  claim: Claim,
  ttl: number,
  deadline: number,
  scope: Scope.Scope
): Effect.Effect<Entered | null, LockError> => {
  const attempts = new Attempts(queues, claim, ttl)
  return Scope.addFinalizerExit(scope, () => attempts.close()).pipe(
    Effect.flatMap(() => retryUntil(queues.kv, deadline, (timeout) => attempts.attempt(timeout))),
    // A service that ignores the grant finds no lease.
    Effect.catchTag(["InvalidRequest", "LeaseNotFound"], () => Effect.succeed(null))
  )
}
