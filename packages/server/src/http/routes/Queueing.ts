/** The parts that the routes of locks and elections share. */
import { ContenderJson, LeftQueueJson } from "@distkv/client/internal"
import { type Contender, type LeaseId, Overloaded, type ServiceError, Shutdown } from "@distkv/core"
import { directCalls, type LeasedQueues, leasedQueues } from "@distkv/core/internal"
import { Effect, Schema } from "effect"
import { type Answer, jsonAnswer } from "../protocol/Answer.ts"
import type { Serving } from "../serving/Serving.ts"
import { watchesMost } from "./Watches.ts"

export const defaultWaitMs = 10_000

/** Requests with the same rights share the watches of semaphores. */
const known = new WeakMap<Serving["kv"], LeasedQueues>()

export const queuesOf = ({ kv }: Serving): LeasedQueues => {
  // Recipes do not wait out an outage of a stopped store. They should not here either: the client can ask another node.
  const queues = known.get(kv) ??
    leasedQueues({ ...kv, watch: directCalls(kv)?.watch ?? kv.watch, stopped: Effect.void })
  known.set(kv, queues)
  return queues
}

const contenderText = Schema.encodeSync(Schema.fromJsonString(ContenderJson))
const leftText = Schema.encodeSync(Schema.fromJsonString(LeftQueueJson))

/** Waiters and observers count as watches. */
export const refuseWatch = ({ state: { watches } }: Serving): Overloaded | undefined =>
  watches < watchesMost
    ? undefined
    : new Overloaded({ message: "this node has too many watches and waiters; use another node", retryAfterMs: 1000 })

const untilClosing = (serving: Serving): Effect.Effect<never, ServiceError> =>
  Effect.callback((resume) => {
    const close = (reason: ServiceError = new Shutdown()) => resume(Effect.fail(reason))
    if (serving.state.draining) return close()
    serving.endless.add(close)
    serving.caller.streams.add(close)
    return Effect.sync(() => {
      serving.endless.delete(close)
      serving.caller.streams.delete(close)
    })
  })

/**
 * Answers once the lock is granted. Meanwhile the request counts as a watch, not as a call: otherwise many waiters
 * would leave no room for the release that they wait for.
 */
export const whenGranted = (
  serving: Serving,
  granted: Effect.Effect<Contender, ServiceError>
): Effect.Effect<Answer, ServiceError> => {
  const countAsWatch = (change: number) =>
    Effect.sync(() => {
      serving.state.watches += change
      serving.routed.cluster -= change
    })
  return Effect.acquireUseRelease(
    Effect.suspend(() => refuseWatch(serving) ?? countAsWatch(1)),
    () => Effect.raceFirst(untilClosing(serving), granted),
    () => countAsWatch(-1)
  ).pipe(Effect.map((contender) => jsonAnswer(contenderText(contender), serving.view.headers())))
}

export const leave = (
  serving: Serving,
  kind: "lock" | "election",
  name: string,
  { lease, timeout }: { readonly lease: LeaseId; readonly timeout?: number }
): Effect.Effect<Answer, ServiceError> =>
  Effect.map(
    queuesOf(serving).leave(kind, name, lease, timeout),
    (left) => jsonAnswer(leftText(left), serving.view.headers(left.revision))
  )
