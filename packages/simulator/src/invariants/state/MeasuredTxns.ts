/**
 * The reads of the past in an executed txn are counted against its limits: its record states at least what they return.
 * Simulated stores are far smaller than the limits, so this compares the counts themselves.
 */
import { StoreMoments } from "../../clients/StoreMoments.ts"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const measuredTxns = (world: GlobalView): Invariant => {
  const model = new StoreMoments(world.applied.commands)
  let checked = 0
  return {
    id: "I47",
    title: "a txn's reads of the past count against its limits",
    stepped: () => {
      for (const { commands } = world.applied; checked < commands.length; checked++) {
        const { command, index, outcome } = commands[checked]!
        if (command._tag !== "GuardedTxn" || command.pastReads === undefined || outcome._tag !== "TxnDone") continue
        model.goOn()
        const branch = outcome.succeeded ? "whenHeld" : "otherwise"
        const found = command[branch].filter((read) =>
          read._tag === "Get" && read.at !== null && model.moments[read.at]?.entries.has(read.key) === true
        )
        const counted = command.pastReads[branch].entries
        if (counted < found.length) {
          world.violate("I47", `the txn at ${index} reads ${found.length} past entries, but ${counted} were counted`)
        }
      }
    }
  }
}
