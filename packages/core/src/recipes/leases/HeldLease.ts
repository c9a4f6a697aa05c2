/** `DistKv.lease`, built on the service's own calls, so that nodes and remote clients share it. */
import { Clock, Deferred, Effect, Fiber } from "effect"
import type { DistKv, HoldLease } from "../../DistKv.ts"
import type { ServiceError } from "../../DistKvError.ts"
import { monotonicMs } from "../../domain/Milliseconds.ts"
import { warnSparingly } from "../../requests/Warnings.ts"
import { findTimeSkips, keepThroughSkips } from "../../TimeSkips.ts"
import { sleepUntil } from "../Store.ts"
import { keepRenewing, renewalTimings, type RenewedLease, trustedUntil } from "./Renewal.ts"
import { revokeEventually, type Revoker } from "./Revocation.ts"

type Calls = Pick<DistKv["Service"]["leases"], "grant" | "keepAlive" | "revoke">

/** The longest time that closing the scope waits, in milliseconds. The revocation then goes on in the background. */
const revokeMs = 2000

/** `stopped` is that of the service. */
export const leaseOver = (calls: Calls, stopped?: Revoker["stopped"]): HoldLease =>
  Effect.fnUntraced(function*(options, callOptions) {
    const skips = yield* findTimeSkips
    const clock = skips?.steady ?? (yield* Clock.Clock)
    const now = () => monotonicMs(clock)
    const renewedAt = now()
    const lost = yield* Deferred.make<void>()
    const revoke = (lease: RenewedLease) => {
      const { id } = lease
      // Once the lease has ended, another caller may have chosen the same id.
      const isOwn = () => options.id === undefined || now() < findEnd(lease)
      const mayRepeat = ({ applied }: ServiceError) => isOwn() && (options.id === undefined || applied === "no")
      if (!isOwn()) return Effect.void
      return Effect.flatMap(
        revokeEventually({ leases: calls, stopped }, id, { waitMs: revokeMs, mayRepeat }),
        (reason) =>
          reason === null
            ? Effect.void
            : warnSparingly(calls, "revocation", `could not revoke lease ${id}, so its keys may stay: ${reason}`)
      )
    }
    const grant = Effect.map(calls.grant(options, callOptions), (lease): RenewedLease => ({ ...lease, renewedAt }))
    // The grant goes on if the caller is interrupted, so that its lease can be revoked.
    const granting = yield* Effect.acquireRelease(
      Effect.forkDetach(grant, { startImmediately: true }),
      (granting) =>
        Deferred.succeed(lost, undefined).pipe(
          Effect.andThen(Effect.forkDetach(Effect.flatMap(Fiber.join(granting), revoke), { startImmediately: true })),
          Effect.flatMap((revoking) => Effect.timeoutOption(Fiber.await(revoking), revokeMs))
        )
    )
    const lease = yield* Fiber.join(granting)
    if (skips !== null) yield* keepThroughSkips(skips, lease)
    const keeping = Effect.provideService(keepUntilLost(calls, stopped, lease, now), Clock.Clock, clock)
    yield* Effect.forkScoped(Effect.flatMap(keeping, () => {
      lease.renewedAt = Number.NEGATIVE_INFINITY
      return Deferred.succeed(lost, undefined)
    }))
    return { id: lease.id, ttl: lease.ttl, lost: Deferred.await(lost) }
  })

const findEnd = (lease: RenewedLease): number => trustedUntil(lease, renewalTimings.lease)

/** Ends when the lease may have ended. A store that stops does not end it before its time. */
const keepUntilLost = (
  calls: Calls,
  stopped: Revoker["stopped"],
  lease: RenewedLease,
  now: () => number
): Effect.Effect<void> => {
  // After a pause of the process, no keep-alive is sent past the end, since the id may be another's by then.
  const keepAlive: Calls["keepAlive"] = (id, options) =>
    now() < findEnd(lease) ? calls.keepAlive(id, options) : Effect.never
  return keepRenewing({ leases: { keepAlive }, stopped: stopped ?? Effect.never }, lease, renewalTimings.lease).pipe(
    Effect.catch(({ _tag }) => _tag === "LeaseNotFound" ? Effect.void : Effect.never),
    Effect.raceFirst(sleepUntil(() => findEnd(lease)))
  )
}
