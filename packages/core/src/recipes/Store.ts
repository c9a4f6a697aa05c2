/** The calls that recipes are built on, and how recipes retry them. */
import { Cause, Effect } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { ServiceError } from "../DistKvError.ts"
import { maxTimerMs } from "../domain/Milliseconds.ts"
import { now } from "../requests/now.ts"
import { warnSparingly } from "../requests/Warnings.ts"
import { isTransient, retry, sleepUnlessStopped } from "./Retry.ts"

export { now }

export type Store = Pick<DistKv["Service"], "list" | "entries" | "txn" | "watch" | "leases" | "stopped">

/** Reads each member from the service itself. The methods of a user's class may need it for their private fields. */
const forwardTo = (kv: DistKv["Service"]): object =>
  new Proxy(kv, {
    get: (_, name): unknown => {
      const member: unknown = Reflect.get(kv, name)
      return typeof member === "function" && !Object.hasOwn(kv, name) ? member.bind(kv) : member
    }
  })

/** A copy of a service with other calls. A user's wrapper may have the rest on its prototype, which a spread loses. */
export const replaceCalls = (kv: DistKv["Service"], calls: Partial<DistKv["Service"]>): DistKv["Service"] =>
  Object.setPrototypeOf({ ...kv, ...calls }, forwardTo(kv))

/** Sleeps until a deadline, which may be postponed meanwhile. */
export const sleepUntil = (deadline: () => number): Effect.Effect<void> =>
  Effect.flatMap(now, (at) => {
    const left = deadline() - at
    if (left <= 0) return Effect.void
    return Effect.flatMap(Effect.sleep(Math.min(Math.ceil(left), maxTimerMs)), () => sleepUntil(deadline))
  })

/** True if the server does not know the caller's credentials. They may be replaced, as when a token is rotated. */
export const isUnauthorized = (error: ServiceError): boolean =>
  error._tag === "Unauthorized" || ("denied" in error && error.denied === "Unauthorized")

const pauseMs = 100
const refusedPauseMs = 1000

/** The milliseconds between an error and the next attempt. */
export const choosePause = (error: ServiceError): number =>
  error._tag === "Overloaded" ? Math.max(pauseMs, error.retryAfterMs) : isTransient(error) ? pauseMs : refusedPauseMs

/** Pauses before another attempt. Fails with the error if no attempt can succeed. */
export const pauseAfter = <E extends ServiceError>(kv: Store, error: E): Effect.Effect<void, E> =>
  isTransient(error) ? sleepUnlessStopped(kv, error, choosePause(error)) : Effect.fail(error)

/** The same for the holder of a lock or a job, who also waits for new credentials while its lease lasts. */
export const pauseAsHolder = <E extends ServiceError>(kv: Store, error: E): Effect.Effect<void, E> =>
  isUnauthorized(error) ? sleepUnlessStopped(kv, error, refusedPauseMs) : pauseAfter(kv, error)

/** Repeats an idempotent call until the deadline. Each attempt gets the time that is left. */
export const retryUntil = <A, E extends ServiceError>(
  kv: Store,
  deadline: number,
  call: (timeout: number) => Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  Effect.suspend(() => {
    let unknown: E | null = null
    const findPause = (error: E): number | null => {
      if (error.applied === "unknown") unknown = error
      return isTransient(error) ? choosePause(error) : null
    }
    const attempt = Effect.flatMap(now, (at) => call(Math.max(1, Math.floor(deadline - at))))
    // An earlier attempt may have taken effect, even if the last one did not.
    const report = (error: E): E => isTransient(error) ? unknown ?? error : error
    return Effect.mapError(retry(attempt, { deadline, pauseMs: findPause, store: kv }), report)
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
  yield* retry(Effect.suspend(() => Effect.tapDefect(task(recovered), logDefect)), {
    store: kv,
    pauseMs: () => Math.min(pauseMs * 2 ** ++failures, maxRestartMs),
    onPause: ({ message }) =>
      failures > 1
        ? Effect.void
        : warnSparingly(kv, "outdated", `${title} is out of date until the store serves it again: ${message}`)
  })
})
