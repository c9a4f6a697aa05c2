/** I16, over the whole history: no value is invented or written twice. */
import { evidenceOf, type History, outputOf, valuesOf } from "../../clients/History.ts"
import type { AppliedHistory } from "../state/AppliedHistory.ts"

/** I16: every value that was read was submitted, and every submitted write took effect at most once. */
export const nothingIsInvented = (history: History, applied: AppliedHistory): ReadonlyArray<string> => {
  const submitted = new Set(history.calls.flatMap((call) => valuesOf(call.input)))
  const problems: Array<string> = []
  for (const [value, indexes] of applied.writesOf) {
    if (!submitted.has(value)) problems.push(`${value} at ${indexes.join()} was never submitted`)
    else if (indexes.length > 1) problems.push(`${value} was submitted once and is at ${indexes.join(", ")}`)
  }
  for (const call of history.calls) {
    const output = outputOf(call)
    if (output?._tag === "Read" && output.entry !== null && !submitted.has(output.entry.value)) {
      problems.push(`a read shows what was never submitted: ${evidenceOf(call)}`)
    }
  }
  return problems
}
