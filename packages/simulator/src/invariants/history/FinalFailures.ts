/** I27: calls end in time, and a definite failure is final. */
import { evidenceOf, type History, valuesOf } from "../../clients/History.ts"
import type { AppliedHistory } from "../state/AppliedHistory.ts"

/**
 * Allowed delay of an answer after its deadline, in milliseconds on the node's clock, because deadlines are checked at
 * intervals.
 */
export const deadlineGraceMs = 500

/** I27: a write that failed definitely never takes effect. (The time is checked when a call ends.) */
export const failuresAreFinal = (history: History, applied: AppliedHistory): ReadonlyArray<string> =>
  history.calls.flatMap((call) =>
    call.result._tag === "Failed" && call.result.error.applied === "no"
      ? valuesOf(call.input).filter((value) => applied.hasEffect(value)).map((value) =>
        `${value} was applied: ${evidenceOf(call)}`
      )
      : []
  )
