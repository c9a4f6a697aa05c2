/** I140: a leader logs no caller's write while its cluster is below the lowest supported level. */
import type { LogEntry } from "@distkv/core"
import { commandKind, floorLevel, levelOf, sessionOf } from "@distkv/core/internal/simulator"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

/** The kinds of the commonest writes that only callers propose. */
const callersKinds: ReadonlySet<number> = new Set([
  commandKind.Put,
  commandKind.Txn,
  commandKind.GuardedTxn,
  commandKind.OpenSession
])

const isOfCaller = ({ kind, record }: LogEntry): boolean => callersKinds.has(kind) || sessionOf(record) !== 0

export const supportedLevel = (world: GlobalView): Invariant => ({
  id: "I140",
  title: "callers write only at a supported level",
  applied: ({ id }, { machine }, entry) => {
    if (levelOf(machine.membership) >= floorLevel || !isOfCaller(entry)) return
    world.violate("I140", `${id} has applied a caller's entry ${entry.index} at level ${levelOf(machine.membership)}`)
  }
})
