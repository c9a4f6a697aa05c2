/** `take`: waits for a claim, and ends it according to how the taker's scope closes. */
import type { ServiceError } from "@distkv/core"
import {
  type Consumer,
  describeCause,
  type Element,
  type Ending,
  type Engine,
  type StoredQueue,
  type Taken,
  warnOfFailedJob
} from "@distkv/jobs/internal"
import { Cause, Deferred, Duration, Effect, Exit, Predicate, type Scope } from "effect"
import { PersistedQueue } from "effect/persistence"

type StoreTake = PersistedQueue.PersistedQueueStore["Service"]["take"]
type Options = Parameters<StoreTake>[0]
type Take = (
  queue: StoredQueue,
  options: Options
) => Effect.Effect<Effect.Success<ReturnType<StoreTake>>, ServiceError, Scope.Scope>

/** Effect wraps the error of the queue's schema in an object without a message. */
const describeFailure = (cause: Cause.Cause<unknown>): string => {
  const wrapper = PersistedQueue.isDeadLetterCause(cause) ? Cause.squash(cause) : undefined
  return describeCause(Predicate.hasProperty(wrapper, "cause") && Cause.isCause(wrapper.cause) ? wrapper.cause : cause)
}

const endingOf = Effect.fnUntraced(function*(
  exit: Exit.Exit<unknown, unknown>,
  element: Element,
  attempts: number,
  { maxAttempts, retryDelay }: Options
): Effect.fn.Return<Ending> {
  if (Exit.isSuccess(exit)) return { _tag: "Completed", element }
  if (Cause.hasInterruptsOnly(exit.cause)) return { _tag: "Released" }
  const cause = describeFailure(exit.cause)
  const isLast = attempts >= maxAttempts || PersistedQueue.isDeadLetterCause(exit.cause)
  if (isLast) return { _tag: "Failed", attempts, cause }
  return { _tag: "Retry", delayMs: Duration.toMillis(yield* retryDelay(attempts)), cause }
})

/** The claim must also end if the retry schedule throws. */
const orRetry = (ending: Exit.Exit<Ending>, attempt: Exit.Exit<unknown, unknown>): Ending =>
  Exit.isSuccess(ending)
    ? ending.value
    : { _tag: "Retry", delayMs: 0, cause: describeFailure(Exit.isFailure(attempt) ? attempt.cause : ending.cause) }

/** Waits for one element. The caller must be uninterruptible until it has seen to the claim's end. */
const awaitElement = (
  engine: Engine,
  queue: StoredQueue,
  maxAttempts: number,
  restore: <A, E>(effect: Effect.Effect<A, E>) => Effect.Effect<A, E>
): Effect.Effect<Taken, ServiceError> => {
  const given = Deferred.makeUnsafe<Taken, ServiceError>()
  let taken: Taken | null = null
  const answer = (exit: Exit.Exit<Taken, ServiceError>): void => {
    fetcher.consumers.delete(taker)
    Deferred.doneUnsafe(given, exit)
  }
  const taker: Consumer = {
    maxAttempts,
    maxRunning: 0,
    countFree: () => 1,
    start: (one) => answer(Exit.succeed(taken = one)),
    fail: (error) => answer(Exit.fail(error))
  }
  const fetcher = engine.join(queue, taker)
  return Effect.onInterrupt(restore(Effect.onExit(Deferred.await(given), () => Effect.yieldNow)), () => {
    fetcher.consumers.delete(taker)
    fetcher.wake()
    return taken === null ? Effect.void : Effect.asVoid(engine.end(taken.claim, { _tag: "Released" }).tried)
  })
}

export const makeTake = (engine: Engine): Take => (queue, options) =>
  Effect.uninterruptibleMask(Effect.fnUntraced(function*(restore) {
    const { claim, element } = yield* awaitElement(engine, queue, options.maxAttempts, restore)
    const { attempts } = claim
    const warn = (ending: Ending) => ending._tag === "Failed" ? warnOfFailedJob(claim, ending.cause) : Effect.void
    yield* Effect.addFinalizer((exit) =>
      Effect.onExit(
        Effect.tap(endingOf(exit, element, attempts, options), warn),
        (ending) => Effect.asVoid(engine.end(claim, orRetry(ending, exit)).tried)
      )
    )
    // Handlers tell by this number that an element may have run before.
    return { id: element.id, attempts: attempts + (claim.excused ?? 0), element: element.element }
  }))
