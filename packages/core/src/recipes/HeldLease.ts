/** `DistKv.lease`, built on the service's own calls, so that nodes and remote clients share it. */
import { Clock, Deferred, Effect, Fiber, Result } from "effect"
import type { DistKv, HoldLease, Lease } from "../DistKv.ts"
import { monotonicMs } from "../domain/Milliseconds.ts"
import { maxCallMs } from "../domain/PeerMessage.ts"

type Calls = Pick<DistKv["Service"]["leases"], "grant" | "keepAlive" | "revoke">

/** A lease is kept alive this often in its time to live, … */
const perTtl = 3
/** … and each attempt may take this part of it, so that another one can follow, perhaps at another node. */
const attemptsPerTtl = 6
/** The pause after a failed attempt, in milliseconds. */
const pauseMs = 50
/** How long closing the scope waits for the grant, and for the revocation. The lease ends by itself in any case. */
const revokeMs = 2000

export const leaseOver = (calls: Calls): HoldLease =>
  Effect.fnUntraced(function*(options, callOptions) {
    const clock = yield* Clock.Clock
    const now = () => monotonicMs(clock)
    const renewed = { at: now() }
    const lost = yield* Deferred.make<void>()
    const revoke = ({ id, ttl }: Lease) => {
      // Once the lease has ended, another caller may have chosen the same id.
      const mayBeAnothers = options.id !== undefined && now() >= renewed.at + ttl
      return mayBeAnothers ? Effect.void : calls.revoke(id, { timeout: revokeMs })
    }
    // The grant goes on if the caller is interrupted, so that its lease can be revoked.
    const granting = yield* Effect.acquireRelease(
      Effect.forkDetach(calls.grant(options, callOptions), { startImmediately: true }),
      (granting) =>
        Deferred.succeed(lost, undefined).pipe(
          Effect.andThen(Effect.timeout(Fiber.join(granting), revokeMs)),
          Effect.flatMap(revoke),
          Effect.ignore,
          Effect.andThen(Fiber.interrupt(granting))
        )
    )
    const lease = yield* Fiber.join(granting)
    yield* Effect.forkScoped(Effect.flatMap(keepAlive(calls, lease, renewed, now), () => {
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
    const timeout = Math.min(maxCallMs, Math.max(1, Math.min(left, ttl / attemptsPerTtl)))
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
