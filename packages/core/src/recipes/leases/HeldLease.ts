/** `DistKv.lease`, built on the service's own calls, so that nodes and remote clients share it. */
import { Clock, Deferred, Effect, Fiber, Result } from "effect"
import type { DistKv, HoldLease, Lease } from "../../DistKv.ts"
import type { ServiceError } from "../../DistKvError.ts"
import { monotonicMs } from "../../domain/Milliseconds.ts"
import { maxCallMs } from "../../domain/PeerMessage.ts"
import { warnSparingly } from "../../requests/Warnings.ts"
import { keepThroughSkips, TimeSkips } from "../../TimeSkips.ts"
import { revokeEventually, type Revoker } from "./Revocation.ts"

type Calls = Pick<DistKv["Service"]["leases"], "grant" | "keepAlive" | "revoke">

/** A lease is kept alive this often in its time to live. */
const perTtl = 3
/** The pause after a failed call, in milliseconds. */
const pauseMs = 50
/** The longest time that closing the scope waits, in milliseconds. The revocation then goes on in the background. */
const revokeMs = 2000

/** `stopped` is that of the service. */
export const leaseOver = (calls: Calls, stopped?: Revoker["stopped"]): HoldLease =>
  Effect.fnUntraced(function*(options, callOptions) {
    const skips = yield* TimeSkips
    const clock = skips?.steady ?? (yield* Clock.Clock)
    const now = () => monotonicMs(clock)
    const renewed = { at: now() }
    const lost = yield* Deferred.make<void>()
    const revoke = ({ id, ttl }: Lease) => {
      // Once the lease has ended, another caller may have chosen the same id.
      const isOwn = () => options.id === undefined || now() < renewed.at + ttl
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
    // The grant goes on if the caller is interrupted, so that its lease can be revoked.
    const granting = yield* Effect.acquireRelease(
      Effect.forkDetach(calls.grant(options, callOptions), { startImmediately: true }),
      (granting) =>
        Deferred.succeed(lost, undefined).pipe(
          Effect.andThen(Effect.forkDetach(Effect.flatMap(Fiber.join(granting), revoke), { startImmediately: true })),
          Effect.flatMap((revoking) => Effect.timeoutOption(Fiber.await(revoking), revokeMs))
        )
    )
    const lease = yield* Fiber.join(granting)
    if (skips !== null) yield* keepThroughSkips(skips, lease)
    const keeping = Effect.provideService(keepAlive(calls, lease, renewed, now), Clock.Clock, clock)
    yield* Effect.forkScoped(Effect.flatMap(keeping, () => {
      renewed.at = Number.NEGATIVE_INFINITY
      return Deferred.succeed(lost, undefined)
    }))
    return { ...lease, lost: Deferred.await(lost) }
  })

/** Keeps the lease alive, and ends when it may have ended. `renewed.at` is when the last successful call was sent. */
const keepAlive = Effect.fnUntraced(function*(
  calls: Calls,
  { id, ttl }: Lease,
  renewed: { at: number },
  now: () => number
): Effect.fn.Return<void> {
  let deadline = renewed.at + ttl
  let pause = renewed.at + ttl / perTtl - now()
  while (true) {
    yield* Effect.sleep(Math.max(0, Math.min(pause, deadline - now())))
    const at = now()
    const left = deadline - at
    if (left <= 0) return
    // Within this time, `keepAlive` makes several attempts.
    const timeout = Math.min(maxCallMs, Math.max(1, left))
    const called = Effect.result(calls.keepAlive(id, { timeout }))
    // The call may take a little longer than its timeout, and the lease does not.
    const result = yield* Effect.raceFirst(called, Effect.as(Effect.sleep(left), null))
    if (result === null) return
    if (Result.isSuccess(result)) {
      renewed.at = at
      deadline = at + result.success.ttl
      pause = at + result.success.ttl / perTtl - now()
    } else if (result.failure._tag === "LeaseNotFound") return
    else pause = Math.min(pauseMs, left / 2)
  }
})
