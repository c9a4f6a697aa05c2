/** `lock`, `tryLock` and `withLock`. */
import { Effect, Exit, type Latch, Option, Scope } from "effect"
import type { InvalidRequest, Overloaded } from "../DistKvError.ts"
import type { LockOptions, Recipes } from "../DistKvRecipes.ts"
import { checkOptions, checkTerms, type Terms } from "./Arguments.ts"
import { admitBody, runBody } from "./Body.ts"
import { readPermits } from "./Contenders.ts"
import { hold, inOwnScope } from "./Hold.ts"
import { type Claim, claimLock, lockTimeout, type Queues } from "./Queues.ts"
import { now, sleepUntil } from "./Store.ts"
import { findWaitLeft } from "./waiting/WaitJitter.ts"

const tryNames = ["ttl", "permits", "timeout"]
const lockNames = [...tryNames, "wait"]

/** Checks the options, and waits if a flood is being paced. The limits that it returns are those that are left. */
const admit = (
  { pacing }: Queues,
  options: LockOptions | undefined,
  names: ReadonlyArray<string>
): Effect.Effect<Terms, InvalidRequest | Overloaded> =>
  Effect.suspend(() => Effect.flatMap(checkOptions(options, names), () => checkTerms(options))).pipe(
    Effect.flatMap((terms) =>
      pacing.isPacing
        ? Effect.map(
          pacing.awaitTurn(terms.timeout),
          (ms) => ({ ...terms, timeout: Math.max(1, Math.ceil(terms.timeout - ms)), wait: findWaitLeft(ms, terms) })
        )
        : Effect.succeed(terms)
    )
  )

/** The waiters of an overloaded lock may first have to queue in this process (`waiting/LocalWaiters.ts`). */
const holdInTurn: typeof hold = (queues, claim, terms, scope) => {
  const { localWaiters } = queues
  const holdAfter = (ready: Latch.Latch) =>
    Effect.gen(function*() {
      const startedAt = yield* now
      const expired = Effect.flatMap(sleepUntil(() => startedAt + terms.wait), () => lockTimeout(claim))
      yield* Effect.raceFirst(ready.await, expired)
      const wait = findWaitLeft((yield* now) - startedAt, terms)
      // The yield keeps the stack flat when one waiter after another fails at once.
      return yield* Effect.onError(hold(queues, claim, { ...terms, wait }, scope), () => Effect.yieldNow)
    })
  return Effect.acquireUseRelease(
    Effect.map(now, (at) => localWaiters.join(claim.prefix, claim.permits, at)),
    ({ ready }) => ready === null ? hold(queues, claim, terms, scope) : holdAfter(ready),
    (place, exit) => {
      const isTimeout = Option.getOrNull(Exit.findErrorOption(exit))?._tag === "LockTimeout"
      const end = Exit.isSuccess(exit) ? "granted" : isTimeout ? "timeout" : "other"
      return Effect.map(now, (at) => localWaiters.leave(claim.prefix, place, end, at))
    }
  )
}

export const locksOver = (queues: Queues): Pick<Recipes, "lock" | "tryLock" | "withLock"> => {
  const request = <A, E, R>(
    name: string,
    options: LockOptions | undefined,
    take: (claim: Claim, terms: Terms) => Effect.Effect<A, E, R>
  ) =>
    Effect.flatMap(
      admit(queues, options, lockNames),
      (terms) => Effect.flatMap(claimLock(name, terms.permits), (claim) => take(claim, terms))
    )
  return {
    lock: (name, options) =>
      request(
        name,
        options,
        (claim, terms) => inOwnScope((scope) => Effect.map(holdInTurn(queues, claim, terms, scope), ({ lock }) => lock))
      ),
    withLock: (name, options) => (body) =>
      Effect.andThen(
        admitBody("withLock", body),
        request(name, options, (claim, terms) =>
          Effect.acquireUseRelease(
            Scope.make(),
            (scope) =>
              Effect.flatMap(
                holdInTurn(queues, claim, terms, scope),
                ({ lock, protect }) => protect(runBody("withLock", body, lock))
              ),
            Scope.close
          ))
      ),
    tryLock: Effect.fnUntraced(function*(name, options) {
      const terms = yield* admit(queues, options, tryNames)
      const claim = yield* claimLock(name, terms.permits)
      const deadline = (yield* now) + terms.timeout
      // Without this read, failing attempts would cost commits, and their entries could keep a free lock from everyone.
      const { queue } = yield* queues.pacing.count(queues.read(claim.prefix, claim.permits === 1, terms.timeout))
      if (queue.length >= claim.permits || queue.some((other) => queue.length >= readPermits(other))) {
        return Option.none()
      }
      const timeout = deadline - (yield* now)
      return yield* inOwnScope((scope) => hold(queues, claim, { ...terms, timeout, wait: 0 }, scope)).pipe(
        Effect.map(({ lock }) => Option.some(lock)),
        Effect.catchTag("LockTimeout", () => Effect.succeedNone)
      )
    })
  }
}
