/** Revokes a lease after its use. Others may be waiting for its keys, so one attempt is not enough. */
import { Effect, Fiber, Option, Result } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { ServiceError } from "../DistKvError.ts"
import { maxCallMs } from "../domain/PeerMessage.ts"
import { isTransient } from "./Store.ts"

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

/** The timeout of the first attempt. Each later one gets `firstTimeoutMs` more, in case the answers are only slow. */
const firstTimeoutMs = 5000
const firstPauseMs = 100
const maxPauseMs = 1000

/** Returns the error that ended the attempts, or null if the lease is gone. */
const revokeUntilDone = Effect.fnUntraced(function*(
  { leases, stopped }: Revoker,
  id: number,
  mayRepeat: (error: ServiceError) => boolean
): Effect.fn.Return<ServiceError | null> {
  let timeout = firstTimeoutMs
  for (let pause = firstPauseMs;; pause = Math.min(2 * pause, maxPauseMs)) {
    const result = yield* Effect.result(leases.revoke(id, { timeout }))
    if (Result.isSuccess(result) || result.failure._tag === "LeaseNotFound") return null
    const error = result.failure
    const hasStopped = stopped === undefined && (error._tag === "Shutdown" || error._tag === "StorageFailed")
    if (hasStopped || !isTransient(error)) return error
    if (error._tag !== "NoLeader") timeout = Math.min(timeout + firstTimeoutMs, maxCallMs)
    yield* Effect.sleep(Math.max(pause, error._tag === "Overloaded" ? error.retryAfterMs : 0))
    if (!mayRepeat(error)) return error
  }
})

/**
 * Waits for the revocation for at most `waitMs`. The attempts then go on in the background until the store stops: a new
 * leader gives every lease its whole ttl again, so the lease outlasts an outage of any length. Returns the reason if
 * the lease may still exist.
 */
export const revokeEventually = Effect.fnUntraced(function*(
  store: Revoker,
  id: number,
  { mayRepeat = () => true, waitMs }: RevocationOptions
): Effect.fn.Return<string | null> {
  const revoked = Effect.map(revokeUntilDone(store, id, mayRepeat), (error) => error?.message ?? null)
  const stopped = Effect.as(Effect.exit(store.stopped ?? Effect.never), "the store has stopped")
  const fiber = yield* Effect.forkDetach(Effect.raceFirst(revoked, stopped), { startImmediately: true })
  const result = yield* Effect.timeoutOption(Fiber.join(fiber), waitMs)
  return Option.getOrElse(result, () => "the cluster has not confirmed it yet, and the attempts go on")
})
