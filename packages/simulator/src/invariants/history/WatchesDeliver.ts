/** I41, at the end of a run: each watch has delivered what its node had long before. */
import { type History, outputOf } from "../../clients/History.ts"
import { changesAt } from "../../clients/WatchCheck.ts"
import type { AppliedHistory } from "../state/AppliedHistory.ts"

export const watchesDeliver = ({ calls, watches }: History, applied: AppliedHistory): ReadonlyArray<string> => {
  const model = watches.modelOf(applied)
  return watches.all.flatMap((place) => {
    const { at, next, prefix } = place
    if (at === null || next === null) return []
    // The node had applied its own writes when it answered them.
    const written = calls.filter((call) => call.node === at.node && call.run === at.run && call.input.op === "set")
    const latest = written.reduce((highest, call) => Math.max(highest, outputOf(call)?.revision ?? 0), 0)
    for (let revision = next; revision <= latest; revision++) {
      const [missing] = changesAt(model, revision, place)
      if (missing !== undefined) return [`a watch of ${prefix}* on ${at.node} lacks, of ${revision}: ${missing}`]
    }
    return []
  })
}
