/** Runs the body of `withLock` or `whileLeader`. */
import { Effect, Predicate } from "effect"
import type { InvalidRequest } from "../DistKvError.ts"
import type { Guarded } from "../DistKvRecipes.ts"
import type { Revision } from "../domain/Position.ts"
import { checkBody, refuseOtherBody, refusePromiseBody } from "../requests/FunctionChecks.ts"

/** Call it before the lock is taken. */
export const admitBody = (call: string, body: unknown): Effect.Effect<void, InvalidRequest> => {
  const refusal = checkBody(call, body)
  return refusal === null ? Effect.void : Effect.fail(refusal)
}

/**
 * A plain function shows only by its result that it uses Promises, and its work has begun by then. The lock is kept
 * until that work has settled. The error is also logged at once, because the work may never end.
 */
const refuseStarted = (call: string, work: PromiseLike<unknown>): Effect.Effect<never, InvalidRequest> => {
  const refusal = refusePromiseBody(call, "; this one was started, and cannot be stopped if the lock is lost")
  return Effect.logError(refusal.message).pipe(
    Effect.andThen(Effect.tryPromise(() => work)),
    Effect.catch(({ cause }) => Effect.logError(`the body of ${call} has failed`, cause)),
    Effect.andThen(Effect.fail(refusal))
  )
}

export const runBody = <Held extends { readonly token: Revision }, A, E, R>(
  call: string,
  body: Guarded<Held, A, E, R>,
  held: Held
): Effect.Effect<A, E | InvalidRequest, R> =>
  Effect.isEffect(body) ? body : Effect.suspend((): Effect.Effect<A, E | InvalidRequest, R> => {
    const made = body(held.token, held)
    if (Predicate.isPromiseLike(made)) return refuseStarted(call, made)
    return Effect.isEffect(made) ? made : Effect.fail(refuseOtherBody(call))
  })
