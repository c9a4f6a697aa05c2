/** The keys that decide which writes must keep their order. */
import type { Command } from "../Command.ts"
import type { KeyInterval } from "../KeyInterval.ts"
import { rangeToInterval } from "../KeyRange.ts"
import type { TxnOperation } from "../Txn.ts"
import type { NestedGuard } from "./NestedTxn.ts"
import type { UnchangedGuard } from "./UnchangedRange.ts"

/** Two writes overlap if they have a key in common, unless both only read it. */
export interface Footprint {
  readonly changed: ReadonlyArray<string>
  readonly read: ReadonlyArray<string>
  /** All their keys count as changed. */
  readonly ranges: ReadonlyArray<KeyInterval>
}

const none: ReadonlyArray<never> = []

/** Lists are left out: each contender for a lock lists its queue, and they need not wait for each other. */
const findTxnFootprint = (
  guards: ReadonlyArray<NestedGuard | UnchangedGuard>,
  operations: ReadonlyArray<TxnOperation>
): Footprint | undefined => {
  const changed: Array<string> = []
  const read: Array<string> = []
  const ranges: Array<KeyInterval> = []
  for (const operation of operations) {
    if (operation._tag === "DeleteRange") ranges.push(rangeToInterval(operation.range))
    else if (operation._tag === "Get") read.push(operation.key)
    else if (operation._tag !== "List") changed.push(operation.key)
  }
  if (changed.length === 0 && ranges.length === 0) return undefined
  for (const guard of guards) {
    if ("range" in guard) ranges.push(rangeToInterval(guard.range))
    else read.push(guard.key)
  }
  return { changed, read, ranges }
}

/** Undefined if the command names no key to change. */
export const findFootprint = (command: Command): Footprint | undefined => {
  switch (command._tag) {
    case "Put":
    case "Delete":
      return { changed: [command.key], read: none, ranges: none }
    case "Txn":
      return { changed: command.puts.map(({ key }) => key), read: none, ranges: none }
    case "DeleteRange":
      return { changed: none, read: none, ranges: [rangeToInterval(command.range)] }
    case "GuardedTxn":
      return findTxnFootprint(command.guards, [...command.whenHeld, ...command.otherwise])
    case "NestedTxn":
      return findTxnFootprint(
        command.forks.flatMap(({ guards }) => guards),
        command.steps.map(({ operation }) => operation)
      )
    default:
      return undefined
  }
}
