/**
 * The guard of a transaction that has listed a range. It holds if the range has `count` entries, and none was written
 * after `revision`. An insert or change leaves a newer entry, and a deletion lowers the count, so it needs no history.
 */
import { Schema } from "effect"
import { KeyRange } from "../KeyRange.ts"
import { Revision } from "../Position.ts"
import { maxTxnEntries, type TxnGuard } from "../Txn.ts"

/** The guard in a call of `txn`. The public type `Guard` omits it, because programs tell its cases apart. */
export interface UnchangedRange {
  readonly unchanged: { readonly from: string; readonly to?: string }
  readonly revision: number
  readonly count: number
}

export const findUnchangedRange = (guard: object): UnchangedRange | undefined =>
  "unchanged" in guard ? guard as UnchangedRange : undefined

/** The guard in a command. */
export const UnchangedGuard = Schema.TaggedStruct("Unchanged", {
  range: KeyRange,
  revision: Revision,
  count: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: maxTxnEntries }))
})
export type UnchangedGuard = typeof UnchangedGuard.Type

/** The number of entries that these guards make the store look at. */
export const countGuardedEntries = (guards: ReadonlyArray<TxnGuard | UnchangedGuard>): number =>
  guards.reduce((sum, guard) => guard._tag === "Unchanged" ? sum + guard.count : sum, 0)
