/**
 * Takes and holds a lock or a leadership with a lease of its own.
 *
 * Every way out revokes the lease. That removes the entry, and makes a write of it that is still under way fail
 * (`Entering.ts`).
 */
import { Deferred, Effect, Exit, Scope } from "effect"
import type { LeaseNotFound, LockLost, LockTimeout, ReadError } from "../DistKvError.ts"
import type { Lock, LockError } from "../DistKvRecipes.ts"
import { findTimeSkips, keepThroughSkips } from "../TimeSkips.ts"
import type { Terms } from "./Arguments.ts"
import type { Queued } from "./Contenders.ts"
import { enterWithGrant } from "./Entering.ts"
import { grantLease } from "./leases/LockLease.ts"
import {
  keepRenewing,
  nextRenewal,
  overlapSlowRenewals,
  renew,
  renewalTimings,
  type RenewedLease,
  trustedUntil
} from "./leases/Renewal.ts"
import {
  type Claim,
  entryGone,
  isHolding,
  lockLost,
  makeGuard,
  type Place,
  type Queues,
  unwatchedMs
} from "./Queues.ts"
import { now, sleepUntil } from "./Store.ts"

export interface Hold {
  readonly own: Queued
  readonly lock: Lock
  /** Runs the body, and interrupts it if the lock is lost. */
  readonly protect: <A, E, R>(body: Effect.Effect<A, E, R>) => Effect.Effect<A, E | LockLost, R>
}

/** Why a contender had to stop. */
type End = ReadError | LockLost | LeaseNotFound | "released" | "overdue"

type Check = () => Effect.Effect<never, End>

const timing = renewalTimings.lock

const toLockLost = (claim: Claim, { failure }: RenewedLease, end: End): LockLost => {
  if (end === "released") return lockLost(claim, "it was released")
  if (end === "overdue") {
    return lockLost(claim, `its lease could not be renewed in time${failure ? `: ${failure.message}` : ""}`)
  }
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

/**
 * Returns a function that runs a check in the background, and ends the contender when it fails. No check starts before
 * `startAt`, so that a short hold costs one fiber and one timer. None may be due earlier.
 */
const makeMonitor = (startAt: number, ended: Deferred.Deferred<End>, scope: Scope.Scope) => {
  let pending: Array<Check> | null = []
  const start = (check: Check) =>
    Effect.forkIn(Effect.catch(check(), (end) => Deferred.succeed(ended, end)), scope, { startImmediately: true })
  const startAll = Effect.flatMap(sleepUntil(() => startAt), () => {
    const checks = pending ?? []
    pending = null
    return Effect.forEach(checks, start, { discard: true })
  })
  return Effect.as(
    Effect.forkIn(startAll, scope),
    (check: Check): Effect.Effect<unknown> =>
      Effect.suspend(() => pending?.push(check) === undefined ? start(check) : Effect.void)
  )
}

/** Waits for the claim's turn, and holds until `scope` closes. */
export const hold = Effect.fnUntraced(function*(
  queues: Queues,
  claim: Claim,
  terms: Terms,
  scope: Scope.Closeable
): Effect.fn.Return<Hold, LockError | LockTimeout> {
  const { kv } = queues
  const { timeout, ttl, wait } = terms
  const startedAt = yield* now
  const deadline = startedAt + timeout
  const ended = yield* Deferred.make<End>()
  const overdue = (limit: () => number) => Effect.andThen(sleepUntil(limit), Effect.fail<End>("overdue"))
  const skips = yield* findTimeSkips
  const entered = yield* queues.pacing.count(enterWithGrant(queues, claim, ttl, deadline, scope))
  const lease = entered?.lease ?? (yield* Scope.provide(grantLease(kv, ttl, deadline), scope))
  const loss = Effect.flatMap(Deferred.await(ended), (end) => toLockLost(claim, lease, end))
  if (skips !== null) {
    yield* Scope.provide(keepThroughSkips(skips, { id: lease.id, onSkip: (ms) => lease.renewedAt += ms }), scope)
  }
  // Finalizers run in reverse order, so the holder stops before the revocation begins.
  yield* Scope.addFinalizer(scope, Deferred.succeed(ended, "released"))
  const enteredAt = yield* now
  // Where a test advances the time, waits must be exact, so none is held back.
  if (skips === null) queues.localWaiters.noteEntry(claim.prefix, enteredAt - startedAt)
  // A `TestClock` may stand still, and a loss must be noticed all the same.
  const unwatched = skips?.readTestTime === undefined ? unwatchedMs.holder : 0
  const monitor = yield* makeMonitor(Math.min(enteredAt + unwatched, nextRenewal(lease, timing)), ended, scope)
  // Renewals continue after a loss: they may still protect a body that is slow to stop.
  yield* monitor(() => keepRenewing(kv, lease, timing))

  // The reply that granted the lock may be older than the lease's end.
  const isStale = (at: number) => at > lease.renewedAt + lease.ttl / 2
  const waitForTurn = (place: Place) =>
    Effect.flatMap(now, (at) => monitor(() => overdue(() => Math.max(at, lease.renewedAt) + lease.ttl))).pipe(
      Effect.flatMap(() => queues.turn(claim, place, startedAt, { timeout, wait })),
      Effect.flatMap(() => refresh),
      Effect.as(place.own)
    )
  const refresh: Effect.Effect<void, ReadError | LeaseNotFound> = Effect.flatMap(
    now,
    (at) => isStale(at) ? Effect.andThen(renew(kv, lease, timing), refresh) : Effect.void
  )
  const own = entered !== null && isHolding(entered.place) && !isStale(enteredAt) && !Deferred.isDoneUnsafe(ended)
    ? entered.place.own
    : yield* Effect.raceFirst(
      loss,
      (entered === null ? queues.enter(claim, lease.id, deadline) : queues.survey(claim, entered.place, deadline)).pipe(
        Effect.flatMap(waitForTurn),
        Effect.catchTag("LeaseNotFound", () => entryGone(claim))
      )
    )

  const safeUntil = () => trustedUntil(lease, timing)
  const heldAt = yield* now
  yield* monitor(() => overdue(safeUntil))
  yield* monitor(() => overlapSlowRenewals(kv, lease, timing))
  yield* monitor(() => queues.removal(claim, own, heldAt + unwatched))
  // A blocked event loop also blocks the timer, so the clock is read before and after the body.
  const inTime = Effect.flatMap(now, (at) => at < safeUntil() ? Effect.void : toLockLost(claim, lease, "overdue"))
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
