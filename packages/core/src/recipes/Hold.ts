/**
 * Takes and holds a lock or a leadership with a lease of its own.
 *
 * Every way out revokes the lease. That removes the entry, and makes a write of it that is still under way fail
 * (`Entering.ts`).
 */
import { Deferred, Effect, Exit, Scope } from "effect"
import type { LeaseNotFound, LockLost, LockTimeout, ReadError } from "../DistKvError.ts"
import type { Lock, LockError } from "../DistKvRecipes.ts"
import type { Terms } from "./Arguments.ts"
import type { Queued } from "./Contenders.ts"
import { enterWithGrant } from "./Entering.ts"
import { grantLease, keepRenewing, renew } from "./LockLease.ts"
import { type Claim, entryGone, lockLost, makeGuard, type Queues } from "./Queues.ts"
import { now, sleepUntil } from "./Store.ts"

export interface Hold {
  readonly own: Queued
  readonly lock: Lock
  /** Runs the body, and interrupts it if the lock is lost. */
  readonly protect: <A, E, R>(body: Effect.Effect<A, E, R>) => Effect.Effect<A, E | LockLost, R>
}

/** Why a contender had to stop. */
type End = ReadError | LockLost | LeaseNotFound | "released" | "overdue"

const toLockLost = (claim: Claim, end: End): LockLost => {
  if (end === "released") return lockLost(claim, "it was released")
  if (end === "overdue") return lockLost(claim, "its lease could not be renewed in time")
  return end._tag === "LockLost" ? end : end._tag === "LeaseNotFound" ? entryGone(claim) : lockLost(claim, end.message)
}

/** Gives `use` a child of the caller's scope, and closes it at once if `use` fails or is interrupted. */
export const inOwnScope = <A, E, R>(
  use: (scope: Scope.Closeable) => Effect.Effect<A, E, R>
): Effect.Effect<A, E, R | Scope.Scope> =>
  Effect.acquireUseRelease(
    Effect.flatMap(Effect.scope, (parent) => Scope.fork(parent)),
    use,
    (scope, exit) => Exit.isSuccess(exit) ? Effect.void : Scope.close(scope, exit)
  )

/** Waits for the claim's turn, and holds until `scope` closes. */
export const hold = Effect.fnUntraced(function*(
  queues: Queues,
  claim: Claim,
  { timeout, ttl, wait }: Terms,
  scope: Scope.Closeable
): Effect.fn.Return<Hold, LockError | LockTimeout> {
  const { kv } = queues
  const startedAt = yield* now
  const deadline = startedAt + timeout
  const ended = yield* Deferred.make<End>()
  const monitor = (check: Effect.Effect<never, End>) =>
    Effect.forkIn(Effect.catch(check, (end) => Deferred.succeed(ended, end)), scope)
  const overdue = (limit: () => number) => Effect.andThen(sleepUntil(limit), Effect.fail<End>("overdue"))
  const loss = Effect.flatMap(Deferred.await(ended), (end) => toLockLost(claim, end))
  const entered = yield* enterWithGrant(queues, claim, ttl, deadline, scope)
  const lease = entered?.lease ?? (yield* Scope.provide(grantLease(kv, ttl, deadline), scope))
  // Finalizers run in reverse order, so the holder stops before the revocation begins.
  yield* Scope.addFinalizer(scope, Deferred.succeed(ended, "released"))
  // Renewals continue after a loss: they may still protect a body that is slow to stop.
  yield* monitor(keepRenewing(kv, lease))

  const queueUp = Effect.gen(function*() {
    const place = yield* entered === null
      ? queues.enter(claim, lease.id, deadline)
      : queues.survey(claim, entered.place, deadline)
    const enteredAt = yield* now
    yield* monitor(overdue(() => Math.max(enteredAt, lease.renewedAt) + lease.ttl))
    yield* queues.turn(claim, place, startedAt + wait, timeout)
    // The reply that granted the lock may be older than the lease's end.
    while ((yield* now) > lease.renewedAt + lease.ttl / 2) yield* renew(kv, lease)
    return place.own
  })
  const own = yield* Effect.raceFirst(loss, Effect.catchTag(queueUp, "LeaseNotFound", () => entryGone(claim)))

  const safeUntil = () => lease.renewedAt + lease.ttl * 2 / 3
  yield* monitor(overdue(safeUntil))
  yield* monitor(queues.removal(claim, own, "holder"))
  // A blocked event loop also blocks the timer, so the clock is read before and after the body.
  const inTime = Effect.flatMap(now, (at) => at < safeUntil() ? Effect.void : toLockLost(claim, "overdue"))
  return {
    own,
    lock: {
      key: own.key,
      lease: own.lease,
      token: own.token,
      ttl: lease.ttl,
      guard: makeGuard(own),
      lost: Effect.asVoid(Deferred.await(ended)),
      release: Effect.uninterruptible(Effect.suspend(() => Scope.close(scope, Exit.void)))
    },
    protect: (body) => Effect.raceFirst(loss, inTime.pipe(Effect.andThen(body), Effect.tap(inTime)))
  }
})
