/**
 * Repeats the calls of a transaction that were shed, which had no effect. A transaction is not refused early: it waits,
 * and fails with `DeadlineExceeded` at its timeout. So a burst still commits if its wait was overestimated.
 */
import { Effect } from "effect"
import { DeadlineExceeded, type Overloaded } from "../DistKvError.ts"
import { isShedRefusal, shedRetryMs } from "../domain/overload/Reason.ts"
import type { Deadline } from "./Deadline.ts"

/** With less of its timeout left, a call is not repeated, since a commit might end with an unknown outcome. */
const minLeftShare = 1 / 5

const isOverloaded = (error: { readonly _tag: string }): error is Overloaded => error._tag === "Overloaded"

const late = new DeadlineExceeded({
  message: "the store was overloaded until the timeout of the transaction; nothing was changed"
})

/** Refusals for another reason reach the caller unless they come at the deadline. */
export const repeatIfShed = <A, E extends { readonly _tag: string }>(
  deadline: Deadline,
  call: () => Effect.Effect<A, E>,
  beforePause?: () => void
): Effect.Effect<A, E | DeadlineExceeded> =>
  Effect.catch(call(), (error): Effect.Effect<A, E | DeadlineExceeded> => {
    const leftMs = Math.max(0, deadline.left())
    if (!isOverloaded(error) || (!isShedRefusal(error) && leftMs > 0)) return Effect.fail(error)
    beforePause?.()
    const pauseMs = Math.min(shedRetryMs, leftMs / 2)
    return leftMs - pauseMs < minLeftShare * deadline.totalMs
      ? Effect.delay(Effect.fail(late), Math.ceil(leftMs))
      : Effect.flatMap(Effect.sleep(pauseMs), () => repeatIfShed(deadline, call, beforePause))
  })
