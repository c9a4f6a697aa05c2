/**
 * The only loop that renews a lease. It tries again after every error, even after refused credentials, which may be
 * replaced in time. It ends only when the lease is gone or the store has stopped. What happens when the renewals come
 * too late is up to the holder, who watches `trustedUntil`.
 */
import { Effect, Result } from "effect"
import type { LeaseNotFound, ReadError } from "../../DistKvError.ts"
import type { Lease, Leases } from "../../DistKvLeases.ts"
import { maxCallMs } from "../../domain/PeerMessage.ts"
import { warnSparingly } from "../../requests/Warnings.ts"
import { isTransient, sleepUnlessStopped } from "../Retry.ts"
import { choosePause, now, sleepUntil } from "../Store.ts"

export interface Renewer {
  readonly leases: Pick<Leases, "keepAlive">
  readonly stopped: Effect.Effect<void, unknown>
}

export interface RenewedLease extends Lease {
  /** When the last acknowledged grant or keep-alive was sent. The lease lasts at least `ttl` from then. */
  renewedAt: number
  /** The error of the latest keep-alive, if that has failed. */
  failure?: ReadError | undefined
}

/** Shares of the ttl, counted from `renewedAt`. A holder outlasts any outage shorter than their difference. */
export interface RenewalTiming {
  readonly renewAfter: number
  readonly trustFor: number
}

/** Each of them outlasts an outage of half the ttl. */
export const renewalTimings: Readonly<Record<"lease" | "lock" | "process", RenewalTiming>> = {
  lease: { renewAfter: 1 / 3, trustFor: 1 },
  // The rest of the ttl is for late timers, clocks of different speeds, and work that takes a moment to stop.
  lock: { renewAfter: 1 / 6, trustFor: 2 / 3 },
  process: { renewAfter: 1 / 3, trustFor: 0.9 }
}

/** A pause between attempts takes at most this share of the ttl, so that a short lease gets several of them. */
const longestPause = 1 / 20

export const nextRenewal = ({ renewedAt, ttl }: RenewedLease, { renewAfter }: RenewalTiming): number =>
  renewedAt + ttl * renewAfter

export const trustedUntil = ({ renewedAt, ttl }: RenewedLease, { trustFor }: RenewalTiming): number =>
  renewedAt + ttl * trustFor

/** Renews the lease once, however many attempts that takes. */
export const renew = Effect.fnUntraced(function*(
  store: Renewer,
  lease: RenewedLease,
  { renewAfter, trustFor }: RenewalTiming
): Effect.fn.Return<void, ReadError | LeaseNotFound> {
  // A later answer would be too late for the holder. Within this time, `keepAlive` makes several attempts.
  const timeout = Math.min(maxCallMs, Math.ceil(lease.ttl * (trustFor - renewAfter)))
  let hasWarned = false
  while (true) {
    const sentAt = yield* now
    const result = yield* Effect.result(store.leases.keepAlive(lease.id, { timeout }))
    if (Result.isSuccess(result)) {
      lease.renewedAt = Math.max(lease.renewedAt, sentAt)
      lease.failure = undefined
      return
    }
    const error = result.failure
    if (error._tag === "LeaseNotFound") return yield* error
    lease.failure = error
    yield* sleepUnlessStopped(store, error, Math.min(choosePause(error), Math.ceil(lease.ttl * longestPause)))
    // An outage is logged only once the lease is overdue, because elections are normal.
    if (hasWarned || (isTransient(error) && (yield* now) < lease.renewedAt + lease.ttl)) continue
    hasWarned = true
    // The warnings are counted by `stopped`, which all leases of one store have in common.
    yield* warnSparingly(store.stopped, "renewal", `retrying the renewal of lease ${lease.id}: ${error.message}`)
  }
})

export const keepRenewing = (
  store: Renewer,
  lease: RenewedLease,
  timing: RenewalTiming,
  onRenewal: Effect.Effect<unknown> = Effect.void
): Effect.Effect<never, ReadError | LeaseNotFound> =>
  sleepUntil(() => nextRenewal(lease, timing)).pipe(
    Effect.flatMap(() => renew(store, lease, timing)),
    Effect.andThen(onRenewal),
    Effect.forever
  )

/**
 * Runs beside `keepRenewing`, and sends the keep-alives that fall due while that waits for a slow answer. Otherwise the
 * times of two answers in a row would have to fit into `trustFor`. Their errors are left to `keepRenewing`, which meets
 * and reports the same ones.
 */
export const overlapSlowRenewals = Effect.fnUntraced(function*(
  store: Renewer,
  lease: RenewedLease,
  timing: RenewalTiming
): Effect.fn.Return<never> {
  const interval = lease.ttl * timing.renewAfter
  const timeout = Math.min(maxCallMs, Math.ceil(lease.ttl * timing.trustFor - interval))
  while (true) {
    yield* sleepUntil(() => nextRenewal(lease, timing) + interval)
    const at = yield* now
    if (at < trustedUntil(lease, timing)) {
      const note = (): void => void (lease.renewedAt = Math.max(lease.renewedAt, at))
      yield* Effect.forkChild(Effect.ignore(Effect.map(store.leases.keepAlive(lease.id, { timeout }), note)))
    }
    yield* sleepUntil(() => at + interval)
  }
})
