/** I15, over the whole history: no acknowledged write is lost. */
import { evidenceOf, type History, outputOf, valuesOf } from "../../clients/History.ts"
import type { AppliedHistory } from "../state/AppliedHistory.ts"

/** I15: every acknowledged write is in the committed log. */
export const acknowledgedWritesAreKept = (history: History, applied: AppliedHistory): ReadonlyArray<string> =>
  history.calls.flatMap((call) =>
    !["Set", "SetMany", "Modified", "Txn"].includes(outputOf(call)?._tag ?? "")
      ? []
      : valuesOf(call.input).filter((value) => !applied.writesOf.has(value)).map((value) =>
        `${value} is lost: ${evidenceOf(call)}`
      )
  )
