/** Background work that outlasts outages of the cluster. */
import { Effect, Stream } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { ServiceError } from "../DistKvError.ts"
import type { WatchMessage, WatchRange } from "../DistKvWatch.ts"
import { pauseAfter } from "./Store.ts"

/**
 * Repeats a call until it succeeds, or fails in a way that waiting cannot mend. It also repeats after `OutcomeUnknown`,
 * so the call must be safe to repeat. The pauses are always interruptible.
 */
export const untilAvailable = Effect.fnUntraced(function*<A, E extends ServiceError>(
  kv: DistKv["Service"],
  call: Effect.Effect<A, E>
): Effect.fn.Return<A, E> {
  for (let isFirst = true;; isFirst = false) {
    const result = yield* Effect.result(call)
    if (result._tag === "Success") return result.success
    const error = result.failure
    yield* Effect.interruptible(error._tag === "StorageFull" ? Effect.sleep("1 second") : pauseAfter(kv, error))
    if (isFirst) yield* Effect.logWarning(`retrying a call of distkv until it succeeds: ${error.message}`)
  }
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
