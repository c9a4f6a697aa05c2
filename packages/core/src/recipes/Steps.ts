/** Work of many steps, such as deleting a large range, can itself overload a node. It then slows down. */
import { Duration, Effect, Result } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { Overloaded } from "../DistKvError.ts"
import { choosePause, now } from "./Store.ts"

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
export const retryStep = Effect.fnUntraced(function*<A, E extends { readonly _tag: string }>(
  call: Effect.Effect<A, E>,
  { isRepeated = isOverloaded, onWait, timeout }: Repeating<NoInfer<E>> = {}
): Effect.fn.Return<A, E> {
  const deadline = (yield* now) + Duration.toMillis(timeout ?? stepRetryMs)
  while (true) {
    const result = yield* Effect.result(call)
    if (Result.isSuccess(result)) return result.success
    const error = result.failure
    const pauseMs = isOverloaded(error) ? choosePause(error) : outagePauseMs
    if (!isRepeated(error) || (yield* now) + pauseMs >= deadline) return yield* Effect.fail(error)
    onWait?.(error)
    yield* Effect.sleep(pauseMs)
  }
})

/** Applies `retryStep` to each call by itself, for steps that consist of several calls and count what they did. */
export const withStepRetries = (kv: DistKv["Service"], retry?: StepRetry): DistKv["Service"] => ({
  ...kv,
  list: (options) => retryStep(kv.list(options), retry),
  getMany: (keys, options) => retryStep(kv.getMany(keys, options), retry),
  txn: (txn, options) => retryStep(kv.txn(txn, options), retry),
  deleteRange: (options) => retryStep(kv.deleteRange(options), retry)
})
