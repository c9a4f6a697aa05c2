/** Commands on indexed records, for the tests of the state machine. */
import { membership } from "@distkv/simulator/internal"
import type { Command, CommandOf } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import { ownFeatures, ownLevel } from "../../src/domain/Features.ts"
import type { IndexSpec } from "../../src/domain/indexes/Definition.ts"
import type { Term } from "../../src/domain/Position.ts"
import type { TxnOperation } from "../../src/domain/Txn.ts"
import { Machine } from "../store/Machine.ts"

export const configure = (level: number): Command => ({
  _tag: "Configure",
  membership: { ...membership, features: ownFeatures, level }
})

export const startMachine = (level: number = ownLevel): Machine => {
  const machine = new Machine()
  machine.apply(configure(level))
  return machine
}

export const toBytes = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value))

/** So many arrays within each other. */
export const nest = (depth: number): unknown => depth === 0 ? 0 : [nest(depth - 1)]

const toSet = (key: string, value: unknown) =>
  ({ key: key as Key, value: toBytes(value), previous: false, leaseId: null }) as const

export const put = (key: string, value: unknown): CommandOf<"Put"> => ({
  _tag: "Put",
  ifRevision: null,
  ...toSet(key, value)
})

export const putMany = (records: ReadonlyArray<readonly [string, unknown]>): Command => ({
  _tag: "Txn",
  puts: records.map(([key, value]) => ({ key: key as Key, value: toBytes(value) }))
})

export const setOp = (key: string, value: unknown): TxnOperation => ({ _tag: "Set", ...toSet(key, value) })

export const txn = (...whenHeld: ReadonlyArray<TxnOperation>): CommandOf<"GuardedTxn"> => ({
  _tag: "GuardedTxn",
  guards: [],
  whenHeld,
  otherwise: []
})

export const declare = (prefix: string, on: ReadonlyArray<string>, unique = false, most = 1000): Command => ({
  _tag: "DeclareIndex",
  spec: { prefix, on, unique } as IndexSpec,
  most
})

/** A declaration with all that level 6 has added. */
export const declareSpec = (spec: object, owner?: string, most = 1000): CommandOf<"DeclareIndex"> => ({
  _tag: "DeclareIndex",
  spec: { prefix: "u/", unique: false, ...spec } as IndexSpec,
  most,
  ...owner !== undefined && { owner }
})

export const advanceClock = (ms: number, most: number): Command => ({ _tag: "AdvanceClock", term: 1 as Term, ms, most })

/** The flaw for which the indexes refuse a command, or else the tag of its outcome. */
export const flawOf = (machine: Machine, command: Command): string => {
  const outcome = machine.apply(command)
  return outcome._tag === "IndexRefused" ? outcome.flaw : outcome._tag
}

/** Takes the steps that a leader would. Returns their number. */
export const finishIndexes = (machine: Machine): number => {
  for (let steps = 0;; steps++) {
    const [index] = machine.inner.tables.indexes.unfinished
    if (index === undefined) return steps
    machine.apply({ _tag: "AdvanceIndex", id: index.id, drops: index.state === "dropping", most: 1000 })
  }
}

export const listKeys = ({ inner }: Machine, prefix: string): ReadonlyArray<string> =>
  Array.from(inner.scan({ prefix, from: null, to: null, reverse: false, keysOnly: true }), ({ key }) => key)
