/** Evaluates guards on the state before a txn, over as many turns as that takes. */
import { compareBytes } from "../../domain/Bytes.ts"
import type { EntryTest, NestedGuard } from "../../domain/calls/NestedTxn.ts"
import type { UnchangedGuard } from "../../domain/calls/UnchangedRange.ts"
import type { Entry } from "../../domain/Entry.ts"
import type { Comparison, GuardedNumber } from "../../domain/Txn.ts"
import type { StoredMetadata } from "../../ports/StateStore.ts"
import { rangeOf } from "./DeleteRange.ts"
import type { TxnView } from "./TxnView.ts"

const numberIn = (entry: StoredMetadata | null, target: GuardedNumber): number =>
  entry === null ? 0 : target === "lease" ? entry.leaseId ?? 0 : entry[target]

/** `order` is negative, zero or positive, as the entry's side is below, equal to or above the operand. */
const compares = (order: number, comparison: Comparison): boolean => {
  switch (comparison) {
    case "=":
      return order === 0
    case "!=":
      return order !== 0
    case "<":
      return order < 0
    case ">":
      return order > 0
  }
}

const passes = (test: EntryTest, entry: Entry | null): boolean =>
  test._tag === "Number"
    ? compares(numberIn(entry, test.target) - test.operand, test.comparison)
    : entry !== null && compares(compareBytes(entry.value, test.operand), test.comparison)

/**
 * `look` is called for each key that the guard looks at, with the length of the value that it compares. If that returns
 * false, the guard looks no further, and fails.
 */
export function* evaluateGuard(
  view: TxnView,
  guard: NestedGuard | UnchangedGuard,
  look: (bytes: number) => boolean = () => true
): Generator<void, boolean> {
  switch (guard._tag) {
    case "Number": {
      const entry = yield* view.metadata(guard.key)
      return look(0) && compares(numberIn(entry, guard.target) - guard.operand, guard.comparison)
    }
    case "Value": {
      const entry = yield* view.before(guard.key, false)
      return look(entry?.value.length ?? 0) && passes(guard, entry)
    }
    case "Empty": {
      let isEmpty = true
      yield* view.entries(rangeOf(guard.range), () => isEmpty = false)
      return look(0) && isEmpty
    }
    case "Unchanged": {
      let [count, holds] = [0, true]
      yield* view.entries(
        rangeOf(guard.range),
        ({ modRevision }) => holds = ++count <= guard.count && modRevision <= guard.revision
      )
      return holds && count === guard.count
    }
    case "Every": {
      const { range, test } = guard
      const keysOnly = test._tag !== "Value"
      let holds = null as boolean | null
      yield* view.entries(
        { ...rangeOf(range), keysOnly },
        (entry) => holds = look(keysOnly ? 0 : entry.value.length) && passes(test, entry)
      )
      return holds ?? (look(0) && passes(test, null))
    }
  }
}
