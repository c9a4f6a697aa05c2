/** I17, over the whole history: the final outcomes of unanswered writes. */
import { evidenceOf, type History, valuesOf } from "../../clients/History.ts"
import type { AppliedHistory } from "../state/AppliedHistory.ts"

/** I17: a final outcome is correct: the write was applied, or never will be. */
export const outcomesAreTrue = (history: History, applied: AppliedHistory): ReadonlyArray<string> =>
  history.outcomes.flatMap(({ call, outcome }) =>
    valuesOf(call.input)
      .filter((value) => applied.hasEffect(value) !== (outcome === "Applied"))
      .map((value) => `${value} is reported as ${outcome}: ${evidenceOf(call)}`)
  )
