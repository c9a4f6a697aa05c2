/** The one loop in which recipes repeat a call, and the errors that may pass. */
import { Clock, Effect } from "effect"
import type { ServiceError } from "../DistKvError.ts"
import { monotonicMs } from "../domain/Milliseconds.ts"

/** For a remote client, `Shutdown` and `StorageFailed` concern one node. `stopped` tells whether they are final. */
const transient: ReadonlySet<string> = new Set<ServiceError["_tag"]>([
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
export const isTransient = ({ _tag }: { readonly _tag: string }): boolean => transient.has(_tag)

export interface Stoppable {
  readonly stopped: Effect.Effect<void, unknown>
}

export interface RetryPolicy<E> {
  /** The milliseconds before the next attempt, or null to fail with this error. `failures` includes it. */
  readonly pauseMs: (error: E, failures: number) => number | null
  /** No pause reaches this time of the monotonic clock. */
  readonly deadline?: number
  /** The attempts end as soon as this store has stopped. */
  readonly store?: Stoppable
  /** Runs before each pause. */
  readonly onPause?: (error: E, failures: number) => Effect.Effect<void>
  /** Runs after each pause, unless the store has stopped. */
  readonly onResume?: (error: E, failures: number) => Effect.Effect<void>
  /** True if a pause can be interrupted although the attempts cannot. */
  readonly isInterruptible?: boolean
}

/** Fails with the error as soon as the store has stopped. */
export const sleepUnlessStopped = <E>(kv: Stoppable, error: E, ms: number): Effect.Effect<void, E> =>
  Effect.raceFirst(Effect.andThen(Effect.exit(kv.stopped), Effect.fail(error)), Effect.sleep(ms))

/** Repeats `attempt` until it succeeds, or the policy gives up. It then fails with the last error. */
export const retry = <A, E, R>(
  attempt: Effect.Effect<A, E, R>,
  policy: RetryPolicy<NoInfer<E>>,
  failures: number = 1
): Effect.Effect<A, E, R> =>
  Effect.catch(attempt, (error) =>
    Clock.clockWith((clock) => {
      const { deadline = Infinity, isInterruptible = false, onPause, onResume, store } = policy
      const ms = policy.pauseMs(error, failures)
      if (ms === null || monotonicMs(clock) + ms >= deadline) return Effect.fail(error)
      const pause = store === undefined ? Effect.sleep(ms) : sleepUnlessStopped(store, error, ms)
      return (onPause?.(error, failures) ?? Effect.void).pipe(
        Effect.andThen(isInterruptible ? Effect.interruptible(pause) : pause),
        Effect.flatMap(() => onResume?.(error, failures) ?? Effect.void),
        Effect.flatMap(() => retry(attempt, policy, failures + 1))
      )
    }))
