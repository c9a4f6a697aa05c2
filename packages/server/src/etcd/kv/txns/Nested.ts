/** A tree as a nested txn of the store, whose state machine evaluates the compares. */
import { type NestedTxn, sideAfter, trunk } from "@distkv/core/internal"
import { toForkGuards } from "./Conditions.ts"
import { compile } from "./Program.ts"
import type { Step } from "./Steps.ts"
import type { Path, Tree } from "./Tree.ts"

export interface Flattened {
  readonly txn: NestedTxn
  /** The path through the tree, if the store has taken these sides. */
  readonly follow: (taken: ReadonlySet<number>) => Path
}

export const flatten = (tree: Tree, returnsEntries: boolean): Flattened => {
  const forks: Array<NestedTxn["forks"][number]> = []
  const steps: Array<NestedTxn["steps"][number]> = []
  /** The side of each first branch that can be taken. */
  const successes = new Map<Tree, number>()
  const add = (item: Step | Tree, side: number): void => {
    if (item._tag !== "Txn") {
      steps.push(...compile([item], returnsEntries).operations.map((op) => ({ side, op })))
      return
    }
    const guards = toForkGuards(item.conditions)
    if (guards === null) return item.failure.forEach((inner) => add(inner, side))
    const fork = forks.push({ side, guards }) - 1
    successes.set(item, sideAfter(fork, true))
    for (const inner of item.success) add(inner, sideAfter(fork, true))
    for (const inner of item.failure) add(inner, sideAfter(fork, false))
  }
  add(tree, trunk)
  const follow = (level: Tree, taken: ReadonlySet<number>): Path => {
    const side = successes.get(level)
    const succeeded = side !== undefined && taken.has(side)
    const branch = succeeded ? level.success : level.failure
    return { succeeded, items: branch.map((item) => item._tag === "Txn" ? follow(item, taken) : item) }
  }
  return { txn: { forks, steps }, follow: (taken) => follow(tree, taken) }
}
