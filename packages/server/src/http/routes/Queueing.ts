/** The parts that the routes of locks and elections share. */
import { ContenderJson, LeftQueueJson } from "@distkv/client/internal"
import { type Contender, type LeaseId, type ServiceError, Shutdown } from "@distkv/core"
import { Effect, Schema } from "effect"
import { type Answer, jsonAnswer } from "../protocol/Answer.ts"
import type { Exchange } from "../serving/Exchange.ts"
import type { Serving } from "../serving/Serving.ts"

export const defaultWaitMs = 10_000

const contenderText = Schema.encodeSync(Schema.fromJsonString(ContenderJson))
const leftText = Schema.encodeSync(Schema.fromJsonString(LeftQueueJson))

const untilClosing = ({ serving: { caller, endless, state }, ticket }: Exchange): Effect.Effect<never, ServiceError> =>
  Effect.callback((resume) => {
    const close = (reason: ServiceError = new Shutdown()) => {
      endless.delete(close)
      resume(Effect.fail(reason))
    }
    if (state.draining || caller.ended() !== null) return close(caller.ended() ?? undefined)
    endless.add(close)
    ticket.whenRevoked(close)
    return Effect.sync(() => void endless.delete(close))
  })

/**
 * Answers once the lock is granted. Meanwhile the request counts as a watch, not as a call: otherwise many waiters
 * would leave no room for the release that they wait for.
 */
export const whenGranted = (
  exchange: Exchange,
  granted: Effect.Effect<Contender, ServiceError>
): Effect.Effect<Answer, ServiceError> =>
  Effect.suspend(() => exchange.countAsWatches(1) ?? Effect.raceFirst(untilClosing(exchange), granted)).pipe(
    Effect.map((contender) => jsonAnswer(contenderText(contender), exchange.shared.view.headers()))
  )

export const leave = (
  serving: Serving,
  kind: "lock" | "election",
  name: string,
  { lease, timeout }: { readonly lease: LeaseId; readonly timeout?: number }
): Effect.Effect<Answer, ServiceError> =>
  Effect.map(
    serving.caller.queues.leave(kind, name, lease, timeout),
    (left) => jsonAnswer(leftText(left), serving.view.headers(left.revision))
  )
