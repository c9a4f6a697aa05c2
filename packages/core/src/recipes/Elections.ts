/** `election` and `whileLeader`. A leadership is an exclusive lock whose entry has a value. */
import { Effect, Exit, Option, Result, Scope, Stream } from "effect"
import type { ElectedLeader, Election, HoldOptions, Leadership, LockOptions, Recipes } from "../DistKvRecipes.ts"
import { isSameBytes } from "../requests/Values.ts"
import { warnSparingly } from "../requests/Warnings.ts"
import { checkOptions, checkQueueName, checkTerms } from "./Arguments.ts"
import { admitBody, runBody } from "./Body.ts"
import { followQueue, type QueueView } from "./Follow.ts"
import { hold, inOwnScope } from "./Hold.ts"
import type { Queues } from "./Queues.ts"
import { pauseAfter } from "./Store.ts"

const holdNames = ["ttl", "timeout"]

/** The pause between campaigns while the disk is full, in milliseconds. */
const fullPauseMs = 1000

const lead = Effect.fnUntraced(function*(
  queues: Queues,
  name: string,
  value: Uint8Array | string,
  options: LockOptions | undefined,
  scope: Scope.Closeable
) {
  const terms = yield* checkTerms(options)
  const claim = { ...yield* checkQueueName("election", name), value, permits: 1 }
  const { lock: { release, ...held }, own, protect } = yield* hold(queues, claim, terms, scope)
  const leadership: Leadership = {
    ...held,
    resign: release,
    proclaim: (next) => queues.update(claim, own, next, terms.timeout)
  }
  return { leadership, protect }
})

const leaderIn = ({ queue }: QueueView): Option.Option<ElectedLeader> => Option.fromUndefinedOr(queue[0])

const isSameLeader = Option.makeEquivalence<ElectedLeader>((a, b) =>
  a.key === b.key && a.token === b.token && isSameBytes(a.value, b.value)
)

export const electionOver = (queues: Queues) => (name: string, options?: HoldOptions): Election => {
  const campaigns = new Set<Scope.Closeable>()
  const checked = Effect.flatMap(
    checkOptions(options, holdNames),
    () => Effect.all([checkQueueName("election", name), checkTerms(options)])
  )
  return {
    campaign: (value, waiting) =>
      inOwnScope(Effect.fnUntraced(function*(scope) {
        yield* checked
        yield* checkOptions(waiting, ["wait"])
        campaigns.add(scope)
        yield* Scope.addFinalizer(scope, Effect.sync(() => campaigns.delete(scope)))
        return (yield* lead(queues, name, value, { ...options, ...waiting }, scope)).leadership
      })),
    leader: Effect.flatMap(
      checked,
      ([{ prefix }, { timeout }]) => Effect.map(queues.read(prefix, false, timeout), leaderIn)
    ),
    observe: Stream.unwrap(Effect.map(checked, ([{ prefix }]) => followQueue(queues.kv, prefix))).pipe(
      Stream.map(leaderIn),
      Stream.changesWith(isSameLeader),
      // The queue keeps its own bytes, to compare the next leader with.
      Stream.map(Option.map((leader) => ({ ...leader, value: new Uint8Array(leader.value) })))
    ),
    // The latest campaign ends first, so that it is not elected in between.
    resign: Effect.uninterruptible(
      Effect.suspend(() =>
        Effect.forEach([...campaigns].reverse(), (scope) => Scope.close(scope, Exit.void), { discard: true })
      )
    )
  }
}

export const whileLeaderOver = (queues: Queues): Recipes["whileLeader"] => (name, options) =>
  Effect.fnUntraced(function*(body) {
    yield* checkOptions(options, [...holdNames, "value"])
    yield* admitBody("whileLeader", body)
    // The body's own errors stay apart, since the loss of another lock is no reason to campaign again.
    const term = Effect.acquireUseRelease(
      Scope.make(),
      (scope) =>
        Effect.flatMap(
          lead(queues, name, options?.value ?? "", options, scope),
          ({ leadership, protect }) => protect(Effect.result(runBody("whileLeader", body, leadership)))
        ),
      Scope.close
    )
    while (true) {
      const result = yield* Effect.result(term)
      if (Result.isSuccess(result)) return yield* Effect.fromResult(result.success)
      const error = result.failure
      if (error._tag === "LockLost") yield* warnSparingly(queues.kv, "campaign", `${error.message}; campaigning again`)
      else if (error._tag === "StorageFull") yield* Effect.sleep(fullPauseMs)
      else if (error._tag !== "LockTimeout") yield* pauseAfter(queues.kv, error)
    }
  })
