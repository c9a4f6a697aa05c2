/** `take`: waits for a claim, and ends it according to how the taker's scope closes. */
import type { DistKv, ServiceError } from "@distkv/core"
import {
  type Claim,
  decodeElement,
  type Element,
  endClaim,
  type Ending,
  makeSharedTxn,
  type ProcessLease,
  type StoredQueue,
  type Taker,
  Takers,
  textOf,
  untilAvailable
} from "@distkv/core/internal"
import { Cause, Deferred, Duration, Effect, Exit, FiberSet, Predicate, Result, type Scope } from "effect"
import { PersistedQueue } from "effect/persistence"

type StoreTake = PersistedQueue.PersistedQueueStore["Service"]["take"]
type Options = Parameters<StoreTake>[0]
type Take = (
  queue: StoredQueue,
  options: Options
) => Effect.Effect<Effect.Success<ReturnType<StoreTake>>, ServiceError, Scope.Scope>

/** Effect wraps the error of the queue's schema in an object without a message. */
const describeCause = (cause: Cause.Cause<unknown>): string => {
  const wrapper = PersistedQueue.isDeadLetterCause(cause) ? Cause.squash(cause) : undefined
  return Cause.pretty(Predicate.hasProperty(wrapper, "cause") && Cause.isCause(wrapper.cause) ? wrapper.cause : cause)
}

const endingOf = Effect.fnUntraced(function*(
  exit: Exit.Exit<unknown, unknown>,
  { isCustomId }: Element,
  attempts: number,
  { maxAttempts, retryDelay }: Options
): Effect.fn.Return<Ending> {
  if (Exit.isSuccess(exit)) return { _tag: "Completed", isCustomId }
  if (Cause.hasInterruptsOnly(exit.cause)) return { _tag: "Released" }
  const cause = describeCause(exit.cause)
  const isLast = attempts >= maxAttempts || PersistedQueue.isDeadLetterCause(exit.cause)
  if (isLast) return { _tag: "Failed", attempts, cause }
  return { _tag: "Retry", delayMs: Duration.toMillis(yield* retryDelay(attempts)), cause }
})

/** The claim must also end if the retry schedule throws. */
const orRetry = (ending: Exit.Exit<Ending>, attempt: Exit.Exit<unknown, unknown>): Ending =>
  Exit.isSuccess(ending)
    ? ending.value
    : { _tag: "Retry", delayMs: 0, cause: describeCause(Exit.isFailure(attempt) ? attempt.cause : ending.cause) }

/** There is one attempt too many if the last one died with its worker, or if `maxAttempts` was lowered. */
const describeExhaustion = ({ cause }: Claim): string =>
  "no attempt is left, and the last one may have ended with its worker's process or lease" +
  (cause === undefined ? "" : `; the last known failure: ${cause}`)

export const makeTake = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  lease: ProcessLease
): Effect.fn.Return<Take, never, Scope.Scope> {
  const fork = yield* FiberSet.makeRuntime()
  const sharedTxn = makeSharedTxn(kv)
  const served = new Map<string, Takers>()

  // A claim that stayed on a living lease would block its element. So after a failure, the background takes over.
  const end = (claim: Claim, ending: Ending): Effect.Effect<void> => {
    const name = JSON.stringify(claim.queue.element + claim.id)
    const later = untilAvailable(kv, endClaim(sharedTxn, claim, ending)).pipe(
      Effect.tapError(({ message }) => Effect.logWarning(`cannot settle ${name}, which may run again: ${message}`)),
      Effect.catch(() => lease.abandon(claim.lease))
    )
    return endClaim(sharedTxn, claim, ending).pipe(
      Effect.catch(() => Effect.sync(() => void fork(later))),
      Effect.andThen(
        ending._tag === "Failed" ? Effect.logWarning(`giving up on ${name}: ${ending.cause}`) : Effect.void
      )
    )
  }

  const enter = (queue: StoredQueue, name: string, taker: Taker): Takers => {
    const running = served.get(name)
    const takers = running ?? new Takers(queue, lease, (claim) => end(claim, { _tag: "Released" }))
    takers.add(taker)
    if (running !== undefined) return takers
    served.set(name, takers)
    const retire = () => {
      if (served.get(name) === takers) served.delete(name)
    }
    fork(takers.run(retire)).addObserver((exit) => {
      retire()
      if (Exit.isFailure(exit)) takers.failAll(exit.cause)
    })
    return takers
  }

  return (queue, options) =>
    Effect.uninterruptibleMask(Effect.fnUntraced(function*(restore) {
      while (true) {
        const taker: Taker = Deferred.makeUnsafe()
        const takers = enter(queue, options.name, taker)
        const claim = yield* Effect.onInterrupt(restore(Deferred.await(taker)), () => takers.remove(taker))
        const { attempts } = claim
        const decoded = decodeElement(textOf(claim.stored))
        if (Result.isFailure(decoded) || attempts > options.maxAttempts) {
          const cause = Result.isFailure(decoded)
            ? `the stored element is damaged or missing: ${decoded.failure.message}`
            : describeExhaustion(claim)
          yield* end(claim, { _tag: "Failed", attempts: attempts - 1, cause })
          continue
        }
        const stored = decoded.success
        yield* Effect.addFinalizer((exit) =>
          Effect.onExit(endingOf(exit, stored, attempts, options), (ending) => end(claim, orRetry(ending, exit)))
        )
        return { id: stored.id, attempts, element: stored.element }
      }
    }))
})
