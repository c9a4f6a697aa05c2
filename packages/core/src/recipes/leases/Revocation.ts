/** Revokes a lease after its use. Others may be waiting for its keys, so one attempt is not enough. */
import { Effect, Fiber } from "effect"
import type { DistKv } from "../../DistKv.ts"
import type { ServiceError } from "../../DistKvError.ts"
import { maxCallMs } from "../../domain/PeerMessage.ts"
import { isTransient, retry } from "../Retry.ts"
import { choosePause } from "../Store.ts"

export interface Revoker {
  readonly leases: Pick<DistKv["Service"]["leases"], "revoke">
  /** Ends the attempts. Without it, they end with the first `Shutdown` or `StorageFailed`. */
  readonly stopped?: Effect.Effect<void, unknown> | undefined
}

export interface RevocationOptions {
  /** The longest time that the caller waits, in milliseconds. */
  readonly waitMs: number
  /** False if another attempt could revoke the lease of someone else. */
  readonly mayRepeat?: (error: ServiceError) => boolean
}

/** One attempt. */
type Revoke = (timeout: number) => Effect.Effect<unknown, ServiceError>

/** The timeout of the first attempt. Each later one gets `firstTimeoutMs` more, in case the answers are only slow. */
const firstTimeoutMs = 5000
const firstPauseMs = 100
const maxPauseMs = 1000

/** Repeats a failed attempt. Returns the error that ended the attempts, or null if the lease is gone. */
const revokeUntilDone = (
  { stopped }: Pick<Revoker, "stopped">,
  revoke: Revoke,
  mayRepeat: (error: ServiceError) => boolean,
  first: ServiceError
): Effect.Effect<ServiceError | null> => {
  let timeout = firstTimeoutMs
  let last: ServiceError | undefined
  const attempt = Effect.suspend((): Effect.Effect<ServiceError | null, ServiceError> => {
    if (last === undefined) return Effect.fail(first)
    if (last._tag !== "NoLeader") timeout = Math.min(timeout + firstTimeoutMs, maxCallMs)
    return mayRepeat(last) ? Effect.as(revoke(timeout), null) : Effect.succeed(last)
  })
  const pauseMs = (error: ServiceError, failures: number): number | null => {
    const hasStopped = stopped === undefined && (error._tag === "Shutdown" || error._tag === "StorageFailed")
    if (hasStopped || !isTransient(last = error)) return null
    return Math.max(choosePause(error), Math.min(firstPauseMs * 2 ** (failures - 1), maxPauseMs))
  }
  return Effect.catch(
    retry(attempt, { pauseMs }),
    (error) => Effect.succeed(error._tag === "LeaseNotFound" ? null : error)
  )
}

/** The reason why the lease may still exist; null if it is gone. */
export type Revocation = Effect.Effect<string | null>

/**
 * The attempts go on until the store stops: time without a leader does not count, so the lease outlasts
 * an outage of any length.
 */
export const revokeUntilStopped = (
  store: Pick<Revoker, "stopped">,
  revoke: Revoke,
  mayRepeat: (error: ServiceError) => boolean = () => true
): Revocation =>
  Effect.matchEffect(Effect.suspend(() => revoke(firstTimeoutMs)), {
    onSuccess: () => Effect.succeed(null),
    onFailure: (first) =>
      Effect.raceFirst(
        Effect.map(revokeUntilDone(store, revoke, mayRepeat, first), (error) => error?.message ?? null),
        Effect.as(Effect.exit(store.stopped ?? Effect.never), "the store has stopped")
      )
  })

/** Waits for the revocation for at most `waitMs`. It then goes on in the background. */
export const limitWait = (revocation: Revocation, waitMs: number): Revocation =>
  Effect.flatMap(
    Effect.forkDetach(revocation, { startImmediately: true }),
    (fiber) =>
      Effect.timeoutOrElse(Fiber.join(fiber), {
        duration: waitMs,
        orElse: () => Effect.succeed("the cluster has not confirmed it yet, and the attempts go on")
      })
  )

export const revokeEventually = (store: Revoker, id: number, { mayRepeat, waitMs }: RevocationOptions): Revocation =>
  limitWait(revokeUntilStopped(store, (timeout) => store.leases.revoke(id, { timeout }), mayRepeat), waitMs)
