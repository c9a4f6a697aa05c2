/** The compares of a txn: as guards for the store, or evaluated here. */
import type { Comparison, Entry, Guard } from "@distkv/core"
import type { ForkGuard } from "@distkv/core/internal"
import { Effect, Stream } from "effect"
import { type Failure, type Status, statuses } from "../../calls/Status.ts"
import type { Int64, Received } from "../../wire/MessageTypes.ts"
import { roundUp, type Selection, selectKeys } from "../Keys.ts"
import { queryAll } from "../ranges/Query.ts"
import { type KvCall, openPages } from "../ranges/Sources.ts"

type NumberTarget = "version" | "createRevision" | "modRevision" | "lease"

/** A guard without its key. */
type Test =
  | { readonly target: NumberTarget; readonly op: Comparison; readonly operand: number }
  | { readonly target: "value"; readonly op: Comparison; readonly operand: Uint8Array }

/** Each entry of the keys must pass the test. If there is none, an absent key must. */
export interface Condition {
  readonly keys: Selection | null
  readonly test: Test
}

/** By the numbers of `CompareResult`. */
const comparisons: ReadonlyArray<Comparison> = ["=", ">", "<", "!="]
const valueTarget = 3
/** By the numbers of `CompareTarget`: the target, and the field with its operand. */
const numberTargets = [
  ["version", "version"],
  ["createRevision", "create_revision"],
  ["modRevision", "mod_revision"],
  undefined,
  ["lease", "lease"]
] as const

const never: Test = { target: "version", op: "<", operand: 0 }
const always: Test = { target: "version", op: "<", operand: Number.MAX_SAFE_INTEGER }
const isPresent: Test = { target: "version", op: ">", operand: 0 }

/** `order` is negative, zero or positive, as the entry's side is below, equal to or above the operand. */
const compares = (order: number, op: Comparison): boolean =>
  op === "=" ? order === 0 : op === "!=" ? order !== 0 : op === "<" ? order < 0 : order > 0

/** In etcd, an unknown comparison holds, and an unknown target is equal to everything. */
const parseTest = (compare: Received<"Compare">): Test => {
  const op = comparisons[compare.result]
  if (compare.target === valueTarget) {
    return op === undefined ? isPresent : { target: "value", op, operand: compare.value ?? new Uint8Array(0) }
  }
  if (op === undefined) return always
  const known = numberTargets[compare.target]
  if (known === undefined) return compares(0, op) ? always : never
  const operand: Int64 = compare[known[1]] ?? 0
  if (typeof operand === "number" && operand >= 0 && Number.isSafeInteger(operand)) {
    return { target: known[0], op, operand }
  }
  // No entry has a number that is negative or this large.
  return compares(operand < 0 ? 1 : -1, op) ? always : never
}

export const parseCondition = (compare: Received<"Compare">): Condition | Status =>
  compare.key.length === 0
    ? statuses.emptyKey
    : { keys: selectKeys(compare.key, compare.range_end), test: parseTest(compare) }

const passes = ({ op, operand, target }: Test, entry: Entry | null): boolean => {
  if (target === "value") return entry !== null && compares(Buffer.compare(entry.value, operand), op)
  return compares((entry === null ? 0 : target === "lease" ? entry.leaseId ?? 0 : entry[target]) - operand, op)
}

/** True if only an absent key passes. */
const demandsAbsence = ({ op, operand, target }: Test): boolean =>
  target !== "value" && target !== "lease" && ((op === "=" && operand === 0) || (op === "<" && operand === 1))

/** Null if a plain txn has no such guard. */
export const toGuard = ({ keys, test }: Condition): Guard | null => {
  if (keys === null) return null
  if (keys.key !== undefined) return { key: keys.key, target: test.target, op: test.op, operand: test.operand } as Guard
  return demandsAbsence(test) ? { empty: keys } : null
}

/** Null if one of the conditions can never hold, because no valid key is among its keys. */
export const toForkGuards = (conditions: ReadonlyArray<Condition>): ReadonlyArray<ForkGuard> | null =>
  conditions.some(({ keys, test }) => keys === null && !passes(test, null))
    ? null
    : conditions.flatMap(({ keys, test }): ReadonlyArray<ForkGuard> =>
      keys === null ? [] : [keys.key === undefined ? { every: keys, test } : { ...test, key: keys.key }]
    )

export interface Verdict {
  readonly holds: boolean
  /** As long as all these guards hold, so does the verdict. Null if that takes more than `maxPins`. */
  readonly pins: ReadonlyArray<Guard> | null
}

export const maxPins = 128

const pinEntry = (key: string, entry: Entry | null): Guard => ({
  key,
  target: "modRevision",
  op: "=",
  operand: entry?.modRevision ?? 0
})

/** The weakest guard under which a key still fails the test, so that other writes cause few repetitions. */
const pinFailure = (key: string, test: Test, entry: Entry | null): Guard => {
  if (test.target === "value") return pinEntry(key, entry)
  const { op, operand, target } = test
  if (op === "=" || op === "!=") return { key, target, op: op === "=" ? "!=" : "=", operand }
  if (op === "<") return operand === 0 ? { ...always, key } : { key, target, op: ">", operand: operand - 1 }
  return { key, target, op: "<", operand: Math.min(operand + 1, Number.MAX_SAFE_INTEGER) }
}

/** The entries stay as they are, and the gaps between them stay empty. */
const pinRange = (from: string, to: string | undefined, entries: ReadonlyArray<Entry>): ReadonlyArray<Guard> => {
  const pins: Array<Guard> = []
  let start: string | null = from
  for (const entry of entries) {
    if (start !== entry.key) pins.push({ empty: { from: start!, to: entry.key } })
    pins.push(pinEntry(entry.key, entry))
    start = roundUp(Buffer.from(`${entry.key}\0`))
  }
  return start === null || start === to ? pins : [...pins, { empty: { from: start, to } }]
}

const judge = Effect.fnUntraced(function*(
  call: KvCall,
  { keys, test }: Condition,
  at: number
): Effect.fn.Return<Verdict, Failure> {
  if (keys === null) return { holds: passes(test, null), pins: [] }
  const source = yield* openPages(call, { keys, at }, queryAll(keys, test.target === "value"), "stale")
  const seen: Array<Entry> = []
  let failing = null as Entry | null
  yield* Stream.runForEachWhile(source.entries, (entry) =>
    Effect.sync(() => {
      if (seen.length <= maxPins) seen.push({ ...entry, value: new Uint8Array(0) })
      if (!passes(test, entry)) failing = entry
      return failing === null
    }))
  const holds = seen.length === 0 ? passes(test, null) : failing === null
  if (keys.key !== undefined) {
    return { holds, pins: [holds ? { ...test, key: keys.key } : pinFailure(keys.key, test, failing)] }
  }
  if (failing !== null) return { holds, pins: [pinEntry(failing.key, failing)] }
  return { holds, pins: seen.length > maxPins ? null : pinRange(keys.from, keys.to, seen) }
})

/** Evaluates the compares of one txn at a revision. */
export const judgeAll = Effect.fnUntraced(function*(
  call: KvCall,
  conditions: ReadonlyArray<Condition>,
  at: number
): Effect.fn.Return<Verdict, Failure> {
  let pins: Verdict["pins"] = []
  for (const condition of conditions) {
    const verdict = yield* judge(call, condition, at)
    if (!verdict.holds) return verdict
    pins = joinPins(pins, verdict.pins)
  }
  return { holds: true, pins }
})

export const joinPins = (a: Verdict["pins"], b: Verdict["pins"]): Verdict["pins"] =>
  a === null || b === null || a.length + b.length > maxPins ? null : [...a, ...b]
