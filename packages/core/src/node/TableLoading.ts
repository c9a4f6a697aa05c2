/**
 * Loads the tables of a newly installed snapshot, for a few milliseconds per turn. Sessions may have millions of
 * results, and the node must keep answering its peers.
 */
import { Effect } from "effect"
import { StorageFailed } from "../DistKvError.ts"
import type { StateStore } from "../ports/StateStore.ts"
import { flawOfRows } from "../store/StateMachine.ts"
import { RowTables } from "../store/tables/RowTables.ts"

/** The number of rows read per turn. Each has at most 64 results. */
const rowsPerTurn = 256

export const loadTables = Effect.fnUntraced(function*(
  store: StateStore["Service"]
): Effect.fn.Return<RowTables, StorageFailed> {
  const tables = new RowTables()
  const rows = tables.opening(store)
  while (true) {
    const last = yield* Effect.try({
      try: () => {
        for (let i = 1; i < rowsPerTurn; i++) {
          const row = rows.next()
          if (row.done === true) return row
        }
        return rows.next()
      },
      catch: (cause) =>
        cause instanceof StorageFailed ? cause : new StorageFailed({ message: "the sessions cannot be read", cause })
    })
    if (last.done !== true) yield* Effect.yieldNow
    else if (last.value === null) return tables
    else return yield* new StorageFailed({ message: flawOfRows(last.value) })
  }
})
