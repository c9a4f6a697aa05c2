/**
 * The part of a command's work that is done before it is applied, over as many turns as that takes. No command is
 * applied in between.
 */
import type { IndexSource } from "../indexes/EntryPlan.ts"
import type { RangeSource } from "../keys/RangeAt.ts"
import type { LeaseTables } from "../tables/Attachment.ts"
import type { KeyValueView, StoreCounters } from "./KeyValue.ts"

/** The state that a preparation reads: the members of `StateMachine` with these names. */
export interface PreparedSource extends RangeSource, LeaseTables, IndexSource, Pick<KeyValueView, "eventAt"> {
  readonly counters: StoreCounters
}

export interface Prepared {
  readonly isDone: boolean
  /** Continues until the source's `work` has reached `most`, or all is done. */
  goOn(most: number): void
  /** The state as the command sees it, with the result of the preparation. */
  shown(view: KeyValueView): KeyValueView
}
