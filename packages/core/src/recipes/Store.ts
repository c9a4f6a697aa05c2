/** The calls that recipes are built on, and how recipes retry them. */
import { Cause, Clock, Effect, Result } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { ServiceError } from "../DistKvError.ts"
import { maxTimerMs, monotonicMs } from "../domain/Milliseconds.ts"
import { warnSparingly } from "../requests/Warnings.ts"

export type Store = Pick<DistKv["Service"], "list" | "entries" | "txn" | "watch" | "leases" | "stopped">

/** Milliseconds on the monotonic clock. */
export const now: Effect.Effect<number> = Clock.clockWith((clock) => Effect.succeed(monotonicMs(clock)))

/** Sleeps until a deadline, which may be postponed meanwhile. */
export const sleepUntil = (deadline: () => number): Effect.Effect<void> =>
  Effect.flatMap(now, (at) => {
    const left = deadline() - at
    if (left <= 0) return Effect.void
    return Effect.flatMap(Effect.sleep(Math.min(Math.ceil(left), maxTimerMs)), () => sleepUntil(deadline))
  })

/** For a remote client, `Shutdown` and `StorageFailed` concern one node. `stopped` tells whether they are final. */
const transient: ReadonlySet<ServiceError["_tag"]> = new Set([
  "NoLeader",
  "DeadlineExceeded",
  "Overloaded",
  "OutcomeUnknown",
  "SessionExpired",
  "Compacted",
  "Shutdown",
  "StorageFailed"
])

/** True if a later attempt may succeed. */
export const isTransient = ({ _tag }: ServiceError): boolean => transient.has(_tag)

/** True if the server does not know the caller's credentials. They may be replaced, as when a token is rotated. */
export const isUnauthorized = (error: ServiceError): boolean =>
  error._tag === "Unauthorized" || ("denied" in error && error.denied === "Unauthorized")

const pauseMs = 100
const refusedPauseMs = 1000

/** The milliseconds between an error and the next attempt. */
export const choosePause = (error: ServiceError): number =>
  error._tag === "Overloaded" ? Math.max(pauseMs, error.retryAfterMs) : isTransient(error) ? pauseMs : refusedPauseMs

/** Fails with the error as soon as the store has stopped. */
export const sleepUnlessStopped = <E>(
  kv: { readonly stopped: Effect.Effect<void, unknown> },
  error: E,
  ms: number
): Effect.Effect<void, E> =>
  Effect.raceFirst(Effect.andThen(Effect.exit(kv.stopped), Effect.fail(error)), Effect.sleep(ms))

/** Pauses before another attempt. Fails with the error if no attempt can succeed. */
export const pauseAfter = <E extends ServiceError>(kv: Store, error: E): Effect.Effect<void, E> =>
  isTransient(error) ? sleepUnlessStopped(kv, error, choosePause(error)) : Effect.fail(error)

/** The same for the holder of a lock or a job, who also waits for new credentials while its lease lasts. */
export const pauseAsHolder = <E extends ServiceError>(kv: Store, error: E): Effect.Effect<void, E> =>
  isUnauthorized(error) ? sleepUnlessStopped(kv, error, refusedPauseMs) : pauseAfter(kv, error)

/** Repeats an idempotent call until the deadline. Each attempt gets the time that is left. */
export const retryUntil = Effect.fnUntraced(function*<A, E extends ServiceError>(
  kv: Store,
  deadline: number,
  call: (timeout: number) => Effect.Effect<A, E>
): Effect.fn.Return<A, E> {
  let unknown: E | null = null
  while (true) {
    const result = yield* Effect.result(call(Math.max(1, Math.floor(deadline - (yield* now)))))
    if (Result.isSuccess(result)) return result.success
    const error = result.failure
    if (error.applied === "unknown") unknown = error
    // An earlier attempt may have taken effect, even if the last one did not.
    const reported = isTransient(error) ? unknown ?? error : error
    if ((yield* now) + choosePause(error) >= deadline) return yield* Effect.fail(reported)
    yield* Effect.mapError(pauseAfter(kv, error), () => reported)
  }
})

const maxRestartMs = 5000

/**
 * Runs a background task again after any error, until the store stops: even refused credentials may be replaced. No
 * caller gets these errors, so they are logged. The task runs `recovered` whenever it has been served.
 */
export const keepFollowing = Effect.fnUntraced(function*<E extends ServiceError, R>(
  kv: Pick<Store, "stopped">,
  title: string,
  task: (recovered: Effect.Effect<void>) => Effect.Effect<void, E, R>
): Effect.fn.Return<void, E, R> {
  let failures = 0
  const recovered = Effect.suspend(() => {
    if (failures === 0) return Effect.void
    failures = 0
    return Effect.logInfo(`${title} follows the store again`)
  })
  const logDefect = (defect: unknown) => Effect.logError(`${title} no longer follows the store`, Cause.die(defect))
  while (true) {
    const result = yield* Effect.result(Effect.tapDefect(task(recovered), logDefect))
    if (Result.isSuccess(result)) return
    const error = result.failure
    if (failures++ === 0) {
      yield* warnSparingly(kv, "outdated", `${title} is out of date until the store serves it again: ${error.message}`)
    }
    yield* sleepUnlessStopped(kv, error, Math.min(pauseMs * 2 ** failures, maxRestartMs))
  }
})
