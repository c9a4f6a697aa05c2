/**
 * A txn whose branches contain further txns, as etcd's protocol has them. It is stored flat: each txn of the tree is a
 * fork with two sides, and each fork or operation names the side that it is on. All guards see the state before the
 * txn.
 */
import { Schema } from "effect"
import { KeyRange } from "../KeyRange.ts"
import { Revision } from "../Position.ts"
import { Comparison, GuardedNumber, isIncrement, isTimedSet, readsPast, TxnGuard, TxnOperation } from "../Txn.ts"

/** The most forks of a nested txn, the most operations on all sides together, and the most guards of a fork. */
export const maxNestedParts = 4096
export const maxSide: number = 2 * maxNestedParts

/** The side that is always taken. */
export const trunk = 0

/** The side that the fork at this place takes. */
export const sideAfter = (fork: number, holds: boolean): number => 2 * fork + (holds ? 1 : 2)

const Side = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: maxSide }))

/** A guard without its key. */
const EntryTest = Schema.TaggedUnion({
  Number: { target: GuardedNumber, comparison: Comparison, operand: Revision },
  Value: { comparison: Comparison, operand: Schema.Uint8Array }
})
export type EntryTest = typeof EntryTest.Type

/** Each entry of the range must pass the test. If there is none, an absent key must. */
const RangeGuard = Schema.TaggedStruct("Every", { range: KeyRange, test: EntryTest })
export type NestedGuard = TxnGuard | typeof RangeGuard.Type

const isBounded = Schema.isMaxLength(maxNestedParts)

export const Forks = Schema.Array(
  Schema.Struct({ side: Side, guards: Schema.Array(Schema.Union([TxnGuard, RangeGuard])).check(isBounded) })
).check(isBounded)

export const NestedSteps = Schema.Array(Schema.Struct({ side: Side, operation: TxnOperation })).check(isBounded)

/** False for the operations that need the store's clock or its past. */
export const canBeNested = (operation: TxnOperation): boolean =>
  !isTimedSet(operation) && !isIncrement(operation) && !readsPast(operation)

/** True if a record can hold it. */
export const isEncodable = (
  { forks, steps }: { readonly forks: typeof Forks.Type; readonly steps: typeof NestedSteps.Type }
): boolean =>
  [forks, steps, ...forks.map(({ guards }) => guards)].every(({ length }) => length <= maxNestedParts) &&
  [...forks, ...steps].every(({ side }) => Number.isInteger(side) && side >= 0 && side <= maxSide)
