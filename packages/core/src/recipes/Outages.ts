/** Background work that outlasts outages of the cluster. */
import { Effect, Stream } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { ServiceError } from "../DistKvError.ts"
import type { WatchMessage, WatchRange } from "../DistKvWatch.ts"
import { isTransient, retry } from "./Retry.ts"
import { choosePause } from "./Store.ts"

/**
 * Repeats a call until it succeeds, or fails in a way that waiting cannot mend. It also repeats after `OutcomeUnknown`,
 * so the call must be safe to repeat. The pauses are always interruptible.
 */
export const untilAvailable = <A, E extends ServiceError>(
  kv: DistKv["Service"],
  call: Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  retry(call, {
    store: kv,
    isInterruptible: true,
    pauseMs: (error) => isTransient(error) || error._tag === "StorageFull" ? choosePause(error) : null,
    onResume: ({ message }, failures) =>
      failures > 1 ? Effect.void : Effect.logWarning(`retrying a call of distkv until it succeeds: ${message}`)
  })

/**
 * Watches a range, and starts again if the watch fails, for example with `Compacted`. So changes may be missing before
 * each `Started` message.
 */
export const keepWatching = (
  kv: DistKv["Service"],
  range: WatchRange,
  handle: (message: WatchMessage) => Effect.Effect<unknown>
): Effect.Effect<void, ServiceError> =>
  untilAvailable(kv, Effect.suspend(() => Stream.runForEach(kv.watch(range), handle)))
