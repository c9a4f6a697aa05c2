/** I20, over the whole history: stale reads of one node never go back. */
import { type Call, evidenceOf, type History, isWrite, outputOf } from "../../clients/History.ts"

/**
 * I20: within one run of a node, stale reads never go back, and include all writes that were answered on that node.
 * (I18 compares them with the store at their revision.)
 */
export const staleReadsKeepOrder = (history: History): ReadonlyArray<string> => {
  const problems: Array<string> = []
  const isStaleRead = ({ input }: Call) => input.op === "get" && input.stale
  const events = history.calls
    .filter((call) =>
      outputOf(call) !== null && (isWrite(call.input) || call.input.op === "modify" || isStaleRead(call))
    )
    .flatMap((call) => [{ at: call.calledAt, isReturn: false, call }, { at: call.returnedAt, isReturn: true, call }])
    .sort((a, b) => a.at - b.at || Number(a.isReturn) - Number(b.isReturn))
  const seen = new Map<string, number>()
  const floors = new Map<number, number>()
  for (const { call, isReturn } of events) {
    const run = `${call.node} ${call.run}`
    const revision = outputOf(call)!.revision
    if (!isReturn) floors.set(call.id, seen.get(run) ?? 0)
    else {
      const floor = floors.get(call.id) ?? 0
      if (isStaleRead(call) && revision < floor) {
        problems.push(`goes back behind revision ${floor}: ${evidenceOf(call)}`)
      }
      seen.set(run, Math.max(seen.get(run) ?? 0, revision))
    }
  }
  return problems
}
