/** Tells the operator what the filling of an index has found among the older records. */
import { Effect } from "effect"
import { describeIndex } from "../../domain/indexes/Definition.ts"
import type { NodeState } from "../roles/NodeState.ts"

export const warnOfFlawedIndexes = Effect.fnUntraced(function*(node: NodeState): Effect.fn.Return<never> {
  while (true) {
    yield* node.conditions.until(() => node.machine.tables.indexes.flawed.length > 0)
    for (const index of node.machine.tables.indexes.flawed.splice(0)) {
      if (index.duplicates > 0) {
        yield* Effect.logWarning(
          `${describeIndex(index)} is ready, but ${index.duplicates} of its older records repeat the value of ` +
            "another. Its get fails for those values, and names the records: change or delete them"
        )
      }
      if (index.overlong > 0) {
        yield* Effect.logWarning(
          `${describeIndex(index)} is ready, but leaves out ${index.overlong} of its older records, because their ` +
            "fields and keys are too long for an entry: shorten the fields"
        )
      }
    }
  }
})
