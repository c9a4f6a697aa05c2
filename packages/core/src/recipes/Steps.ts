/** Work of many steps, such as deleting a large range, can itself overload a node. It then slows down. */
import { Duration, Effect } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { Overloaded } from "../DistKvError.ts"
import { retry } from "./Retry.ts"
import { choosePause, now, replaceCalls } from "./Store.ts"

/** The time for which one step is repeated, unless the caller has chosen another. */
const stepRetryMs = 60_000

/** The pause after an error that names none. */
const outagePauseMs = 200

export interface StepRetry {
  readonly timeout?: Duration.Duration | undefined
  /** Called before each pause. */
  readonly onWait?: (() => void) | undefined
}

interface Repeating<E> extends Pick<StepRetry, "timeout"> {
  readonly onWait?: ((error: E) => void) | undefined
  /** Chooses the errors to wait out, for a step that is safe to repeat after any of them. Default: `Overloaded`. */
  readonly isRepeated?: ((error: E) => boolean) | undefined
}

const isOverloaded = (error: { readonly _tag: string }): error is Overloaded => error._tag === "Overloaded"

/** Repeats a call while it is refused with `Overloaded`. That is safe for any write, since it has changed nothing. */
export const retryStep = <A, E extends { readonly _tag: string }>(
  call: Effect.Effect<A, E>,
  { isRepeated = isOverloaded, onWait, timeout }: Repeating<NoInfer<E>> = {}
): Effect.Effect<A, E> =>
  Effect.flatMap(now, (at) =>
    retry(call, {
      deadline: at + Duration.toMillis(timeout ?? stepRetryMs),
      pauseMs: (error) => !isRepeated(error) ? null : isOverloaded(error) ? choosePause(error) : outagePauseMs,
      onPause: (error) => Effect.sync(() => onWait?.(error))
    }))

/** Applies `retryStep` to each call by itself, for steps that consist of several calls and count what they did. */
export const withStepRetries = (kv: DistKv["Service"], stepRetry?: StepRetry): DistKv["Service"] =>
  replaceCalls(kv, {
    list: (options) => retryStep(kv.list(options), stepRetry),
    getMany: (keys, options) => retryStep(kv.getMany(keys, options), stepRetry),
    txn: (txn, options) => retryStep(kv.txn(txn, options), stepRetry),
    deleteRange: (options) => retryStep(kv.deleteRange(options), stepRetry)
  })
