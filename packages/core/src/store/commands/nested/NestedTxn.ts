/**
 * A txn with nested txns, or with guards over ranges (`domain/calls/NestedTxn.ts`). `NestedRun.ts` executes it.
 *
 * Payload: numbers of forks u16 and of steps u16; for each fork its side u16 and its number of guards u16; for each
 * step its side u16; then all guards and operations as in `TxnParts.ts`.
 */
import { getU16, putU16 } from "../../../domain/Bytes.ts"
import { canBeNested, isEncodable, maxNestedParts, maxSide } from "../../../domain/calls/NestedTxn.ts"
import type { CommandOf } from "../../../domain/Command.ts"
import { recordHeaderBytes } from "../../../domain/LogEntry.ts"
import type { ByteReader } from "../../../formats/ByteReader.ts"
import { newRecord } from "../../../formats/RecordHeader.ts"
import { findPlan } from "../../indexes/Planning.ts"
import { type Definition, ordinary } from "../Definition.ts"
import { changes, fits, makeChanges, readAll } from "../GuardedTxn.ts"
import { nothing } from "../KeyValue.ts"
import { beginTxnPlan, prepareTxn } from "../PreparedTxn.ts"
import { partBytes, partOfOperation, partsOfNestedGuard, putPart, readNestedGuard, readOperation } from "../TxnParts.ts"
import { runOnView } from "../TxnRun.ts"
import { NestedRun } from "./NestedRun.ts"

type NestedTxn = CommandOf<"NestedTxn">

const readUpTo = (reader: ByteReader, most: number): number => {
  const number = reader.u16()
  if (number > most) reader.reject("too many parts of a nested txn")
  return number
}

export const nestedTxn: Definition<NestedTxn> = {
  ...ordinary,

  encode: (command) => {
    if (!isEncodable(command)) throw new RangeError(`more than ${maxNestedParts} forks, guards or operations`)
    const { forks, steps } = command
    const numbers = [
      forks.length,
      steps.length,
      ...forks.flatMap(({ guards, side }) => [side, guards.length]),
      ...steps.map(({ side }) => side)
    ]
    const parts = [
      ...forks.flatMap(({ guards }) => guards.flatMap(partsOfNestedGuard)),
      ...steps.map(({ operation }) => partOfOperation(operation))
    ]
    const record = newRecord(parts.reduce((sum, part) => sum + partBytes(part), 2 * numbers.length))
    let at = recordHeaderBytes
    for (const number of numbers) at = putU16(record, at, number)
    for (const part of parts) at = putPart(record, at, part)
    return record
  },

  read: (reader) => {
    const readCount = (): number => readUpTo(reader, maxNestedParts)
    const readSide = (): number => readUpTo(reader, maxSide)
    const [forks, steps] = [readCount(), readCount()]
    const heads = readAll(reader, forks, () => ({ side: readSide(), count: readCount() }))
    const sides = readAll(reader, steps, readSide)
    return {
      _tag: "NestedTxn",
      forks: heads.map(({ count, side }) => ({ side, guards: readAll(reader, count, readNestedGuard) })),
      steps: readAll(reader, sides.length, readOperation).map((operation, i) => ({ side: sides[i]!, operation }))
    }
  },

  guessChanges: (record) => getU16(record, recordHeaderBytes + 2),

  prepare: (command, source) => prepareTxn(source, (mode) => new NestedRun(source, command, mode)),

  apply: (view, counters, command, cluster) => {
    const finished = view.txn ??
      runOnView(view, counters, cluster, (source, mode) => new NestedRun(source, command, mode))
    const { changes, end } = finished
    if (end._tag !== "Executed") return nothing(end)
    const plan = findPlan(view, beginTxnPlan(cluster, finished))
    return plan?._tag === "IndexRefused" ? nothing(plan) : makeChanges(counters, end, changes, plan)
  },

  isForwardable: ({ steps }, maxValueBytes) =>
    steps.every(({ operation }) => canBeNested(operation) && fits(maxValueBytes)(operation)),
  mayChange: ({ steps }, isOne) => steps.some(({ operation }) => changes(isOne)(operation)),
  freesSpaceWith: ({ steps }) => steps.every(({ operation }) => operation._tag !== "Set")
}
