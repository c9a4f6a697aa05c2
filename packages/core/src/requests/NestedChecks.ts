/** The arguments of a nested txn, and its command. Only servers make this call. */
import { InvalidRequest } from "../DistKvError.ts"
import { canBeNested, isEncodable, maxNestedParts, type NestedGuard } from "../domain/calls/NestedTxn.ts"
import type { CommandOf } from "../domain/Command.ts"
import type { Guard, Op, Txn } from "../Txn.ts"
import { type Checked, invalid } from "./Checks.ts"
import { checkGuard, checkOperation } from "./TxnChecks.ts"

type KeyGuard = Extract<Guard, { readonly key: string }>

/** With `every`, each entry of that range must pass the test. If there is none, an absent key must. */
export type ForkGuard = Guard | {
  readonly every: Exclude<Guard, KeyGuard>["empty"]
  readonly test: Omit<KeyGuard, "key">
}

/** `domain/calls/NestedTxn.ts` explains forks and sides. */
export interface NestedTxn {
  readonly forks: ReadonlyArray<{ readonly side: number; readonly guards: ReadonlyArray<ForkGuard> }>
  readonly steps: ReadonlyArray<{ readonly side: number; readonly op: Op }>
}

/** A plain txn that needs the same rights. */
export const flattenNested = ({ forks, steps }: NestedTxn): Txn => ({
  if: forks.flatMap(({ guards }) => guards.map((guard) => "every" in guard ? { empty: guard.every } : guard)),
  then: steps.map(({ op }) => op)
})

const checkAll = <A, B>(given: ReadonlyArray<A>, check: (part: A) => Checked<B>): Checked<ReadonlyArray<B>> => {
  const all = given.map(check)
  return all.find((part) => part instanceof InvalidRequest) ?? all as ReadonlyArray<B>
}

const checkForkGuard = (guard: ForkGuard): Checked<NestedGuard> => {
  if (!("every" in guard)) return checkGuard(guard)
  const [empty, keyed] = [checkGuard({ empty: guard.every }), checkGuard({ ...guard.test, key: "any" } as Guard)]
  if (empty instanceof InvalidRequest) return empty
  if (keyed instanceof InvalidRequest) return keyed
  if (empty._tag !== "Empty" || keyed._tag === "Empty") return invalid("every needs a range and a test")
  const { key: _, ...test } = keyed
  return { _tag: "Every", range: empty.range, test }
}

export const nestedCommand = (txn: NestedTxn, maxValueBytes: number): Checked<CommandOf<"NestedTxn">> => {
  const forks = checkAll(txn.forks, (fork) => {
    const guards = checkAll(fork.guards, checkForkGuard)
    return guards instanceof InvalidRequest ? guards : { side: fork.side, guards }
  })
  if (forks instanceof InvalidRequest) return forks
  const steps = checkAll(txn.steps, ({ op, side }) => {
    const operation = checkOperation(maxValueBytes)(op)
    if (operation instanceof InvalidRequest) return operation
    return canBeNested(operation) ? { side, operation } : invalid("a nested txn takes no ttl, increment or atRevision")
  })
  if (steps instanceof InvalidRequest) return steps
  const command = { _tag: "NestedTxn", forks, steps } as const
  return isEncodable(command) ? command : invalid(`a nested txn has at most ${maxNestedParts} forks and operations`)
}
