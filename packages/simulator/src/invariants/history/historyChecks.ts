/** The checks of a run's whole history, after all faults have ended and all nodes agree. */
import type { History } from "../../clients/History.ts"
import type { AppliedHistory } from "../state/AppliedHistory.ts"
import { everyCallIsAnswered } from "./CallsAnswered.ts"
import { failuresAreFinal } from "./FinalFailures.ts"
import { acknowledgedWritesAreKept } from "./KeptWrites.ts"
import { isLinearizable } from "./Linearizable.ts"
import { nothingIsInvented } from "./NothingInvented.ts"
import { staleReadsKeepOrder } from "./StaleReads.ts"
import { outcomesAreTrue } from "./TrueOutcomes.ts"
import { watchesDeliver } from "./WatchesDeliver.ts"

/** Each check returns the violations of its invariant. */
export const historyChecks: ReadonlyArray<
  readonly [id: string, check: (history: History, applied: AppliedHistory) => ReadonlyArray<string>]
> = [
  ["I15", acknowledgedWritesAreKept],
  ["I16", nothingIsInvented],
  ["I27", failuresAreFinal],
  ["I17", outcomesAreTrue],
  ["I29", everyCallIsAnswered],
  ["I18", isLinearizable],
  ["I20", staleReadsKeepOrder],
  ["I41", watchesDeliver]
]
