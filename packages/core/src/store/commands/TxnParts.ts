/**
 * The guards and operations of a txn in its record. Each is a part: kind u8, flags u8, numbers (u64 each), lengths of
 * the texts (u16 each), [length of the value u32], texts, value. Kind and flags tell how many of each there are.
 */
import { putBytes, putText, putU16, putU32, putU64 } from "../../domain/Bytes.ts"
import type { EntryTest, NestedGuard } from "../../domain/calls/NestedTxn.ts"
import { type KeyRange, maxDeleteRange } from "../../domain/KeyRange.ts"
import { type LeaseId, maxTtlMs } from "../../domain/Lease.ts"
import type { Revision } from "../../domain/Position.ts"
import {
  type Comparison,
  type GuardedNumber,
  type Increment,
  maxListed,
  type TxnGuard,
  type TxnOperation,
  type TxnOperationOf
} from "../../domain/Txn.ts"
import type { ByteReader } from "../../formats/ByteReader.ts"
import { boundBytes, keyBytes, readBound, readKey } from "./Texts.ts"

export interface Part {
  readonly kind: number
  readonly flags: number
  readonly numbers: ReadonlyArray<number>
  readonly texts: ReadonlyArray<{ readonly text: string; readonly bytes: number }>
  readonly value: Uint8Array | null
}

const noNumbers: ReadonlyArray<number> = []

const ofKey = (key: string) => ({ text: key, bytes: keyBytes(key) })
const ofBound = (bound: string) => ({ text: bound, bytes: boundBytes(bound) })

/** The length of a part in its record. */
export const partBytes = ({ numbers, texts, value }: Part): number =>
  texts.reduce((sum, { bytes }) => sum + 2 + bytes, 2 + 8 * numbers.length) + (value === null ? 0 : 4 + value.length)

export const putPart = (record: Uint8Array, from: number, { flags, kind, numbers, texts, value }: Part): number => {
  record[from] = kind
  record[from + 1] = flags
  let at = from + 2
  for (const number of numbers) at = putU64(record, at, number)
  for (const { bytes } of texts) at = putU16(record, at, bytes)
  if (value !== null) at = putU32(record, at, value.length)
  for (const { bytes, text } of texts) at = putText(record, at, text, bytes)
  return value === null ? at : putBytes(record, at, value)
}

// The flags of a range; those of an operation with a range do not overlap with them.
const byPrefix = 1
const between = 2
const hasFrom = 4
const hasTo = 8
export const rangeFlags = byPrefix | between | hasFrom | hasTo

export const rangeParts = (range: KeyRange): Pick<Part, "flags" | "texts"> => {
  switch (range._tag) {
    case "All":
      return { flags: 0, texts: [] }
    case "Prefix":
      return { flags: byPrefix, texts: [ofKey(range.prefix)] }
    case "Between":
      return {
        flags: between | (range.from === null ? 0 : hasFrom) | (range.to === null ? 0 : hasTo),
        texts: [range.from, range.to].filter((bound) => bound !== null).map(ofBound)
      }
  }
}

export const readRange = (reader: ByteReader, flags: number): KeyRange => {
  switch (flags & rangeFlags) {
    case 0:
      return { _tag: "All" }
    case byPrefix:
      return { _tag: "Prefix", prefix: readKey(reader, reader.u16()) }
    default: {
      if ((flags & (byPrefix | between)) !== between) reader.reject("an unknown form of range")
      const fromLength = (flags & hasFrom) === 0 ? null : reader.u16()
      const toLength = (flags & hasTo) === 0 ? null : reader.u16()
      return { _tag: "Between", from: readBound(reader, fromLength), to: readBound(reader, toLength) }
    }
  }
}

/** The kinds of guards: one for each number, then these. */
const numbers: ReadonlyArray<GuardedNumber> = ["version", "createRevision", "modRevision", "lease"]
const valueGuard = 4
const emptyGuard = 5
/** The flags of a guard that compares. */
const comparisons: ReadonlyArray<Comparison> = ["=", "!=", "<", ">"]

export const partOfGuard = (guard: TxnGuard): Part => {
  switch (guard._tag) {
    case "Number":
      return {
        kind: numbers.indexOf(guard.target),
        flags: comparisons.indexOf(guard.comparison),
        numbers: [guard.operand],
        texts: [ofKey(guard.key)],
        value: null
      }
    case "Value": {
      const flags = comparisons.indexOf(guard.comparison)
      return { kind: valueGuard, flags, numbers: noNumbers, texts: [ofKey(guard.key)], value: guard.operand }
    }
    case "Empty":
      return { kind: emptyGuard, numbers: noNumbers, value: null, ...rangeParts(guard.range) }
  }
}

export const readGuard = (reader: ByteReader, kind: number = reader.u8()): TxnGuard => {
  if (kind === emptyGuard) return { _tag: "Empty", range: readRange(reader, reader.flags(rangeFlags)) }
  if (kind > emptyGuard) reader.reject("an unknown guard")
  const comparison = comparisons[reader.flags(3)]!
  if (kind !== valueGuard) {
    const operand = reader.u64() as Revision
    return {
      _tag: "Number",
      key: readKey(reader, reader.u16()),
      target: numbers[kind] ?? "version",
      comparison,
      operand
    }
  }
  const keyLength = reader.u16()
  const valueLength = reader.u32()
  return { _tag: "Value", key: readKey(reader, keyLength), comparison, operand: reader.view(valueLength) }
}

/** A guard of a nested txn over a range has two parts: the range, and then a guard without a key. */
const everyGuard = 6
/** Only a txn that is not nested has this kind (`UnchangedPart.ts`). */
export const unchangedGuard = 7

export const partsOfNestedGuard = (guard: NestedGuard): ReadonlyArray<Part> => {
  if (guard._tag !== "Every") return [partOfGuard(guard)]
  const { range, test } = guard
  const operand = test._tag === "Number"
    ? { kind: numbers.indexOf(test.target), numbers: [test.operand], value: null }
    : { kind: valueGuard, numbers: noNumbers, value: test.operand }
  return [
    { kind: everyGuard, numbers: noNumbers, value: null, ...rangeParts(range) },
    { ...operand, flags: comparisons.indexOf(test.comparison), texts: [] }
  ]
}

const readTest = (reader: ByteReader): EntryTest => {
  const kind = reader.u8()
  if (kind > valueGuard) reader.reject("an unknown test")
  const comparison = comparisons[reader.flags(3)]!
  return kind === valueGuard
    ? { _tag: "Value", comparison, operand: reader.view(reader.u32()) }
    : { _tag: "Number", target: numbers[kind] ?? "version", comparison, operand: reader.u64() as Revision }
}

export const readNestedGuard = (reader: ByteReader): NestedGuard => {
  const kind = reader.u8()
  return kind === everyGuard
    ? { _tag: "Every", range: readRange(reader, reader.flags(rangeFlags)), test: readTest(reader) }
    : readGuard(reader, kind)
}

/** The kinds of operations, and their flags. */
const kinds = { Set: 0, Delete: 1, DeleteRange: 2, Get: 3, List: 4 } as const
const wantsPrevious = 1
/** The flags of a set that attaches its key, as in `Put.ts`. */
const set = { leased: 2, timed: 4, keepsLease: 8, keepsValue: 16 } as const
const attached = set.leased | set.timed | set.keepsLease | set.keepsValue
/** The flags of a set that increments. Its last numbers are the amount without its sign, and the window or 0. */
const counting = { adds: 32, subtracts: 64 } as const
const counts = counting.adds | counting.subtracts
const limited = 16
const atRevision = 1
/** The flags of a list; `hasFrom` and `hasTo` as above. */
const list = { prefix: 1, at: 2, after: 16, reverse: 32, keysOnly: 64, count: 128 } as const

export const partOfOperation = (operation: TxnOperation): Part => {
  const kind = kinds[operation._tag]
  switch (operation._tag) {
    case "Set": {
      const { flags, numbers } = partsOfSet(operation)
      const part = { kind, flags, numbers, texts: [ofKey(operation.key)], value: operation.value }
      return operation.increment === undefined ? part : addIncrement(part, operation.increment)
    }
    case "Delete": {
      const flags = operation.previous ? wantsPrevious : 0
      return { kind, flags, numbers: noNumbers, texts: [ofKey(operation.key)], value: null }
    }
    case "DeleteRange": {
      const { limit, range } = operation
      const { flags, texts } = rangeParts(range)
      return limit === null
        ? { kind, flags, numbers: noNumbers, texts, value: null }
        : { kind, flags: flags | limited, numbers: [limit], texts, value: null }
    }
    case "Get": {
      const { at, key } = operation
      return {
        kind,
        flags: at === null ? 0 : atRevision,
        numbers: at === null ? [] : [at],
        texts: [ofKey(key)],
        value: null
      }
    }
    case "List":
      return { kind, ...partsOfList(operation), value: null }
  }
}

const partsOfSet = (
  { keepLease, keepValue, leaseId, previous, ttl }: TxnOperationOf<"Set">
): Pick<Part, "flags" | "numbers"> => ({
  flags: (previous ? wantsPrevious : 0) | (leaseId === null ? 0 : set.leased) | (ttl === undefined ? 0 : set.timed) |
    (keepLease === true ? set.keepsLease : 0) | (keepValue === true ? set.keepsValue : 0),
  numbers: leaseId === null && ttl === undefined
    ? noNumbers
    : [leaseId, ttl].filter((number) => typeof number === "number")
})

const addIncrement = (part: Part, { by, window = 0 }: Increment): Part => ({
  ...part,
  flags: part.flags | (by < 0 ? counting.subtracts : counting.adds),
  numbers: [...part.numbers, Math.abs(by), window]
})

const partsOfList = (
  { after, at, count, from, keysOnly, limit, prefix, reverse, to }: TxnOperationOf<"List">
): Pick<Part, "flags" | "numbers" | "texts"> => ({
  flags: (prefix === null ? 0 : list.prefix) | (at === null ? 0 : list.at) | (from === null ? 0 : hasFrom) |
    (to === null ? 0 : hasTo) | (after === null ? 0 : list.after) | (reverse ? list.reverse : 0) |
    (keysOnly ? list.keysOnly : 0) | (count ? list.count : 0),
  numbers: at === null ? [limit] : [limit, at],
  texts: [
    ...(prefix === null ? [] : [ofKey(prefix)]),
    ...[from, to, after].filter((bound) => bound !== null).map(ofBound)
  ]
})

export const readOperation = (reader: ByteReader): TxnOperation => {
  const kind = reader.u8()
  switch (kind) {
    case kinds.Set:
      return readSet(reader, reader.flags(wantsPrevious | attached | counts))
    case kinds.Delete: {
      const previous = reader.flags(wantsPrevious) !== 0
      return { _tag: "Delete", key: readKey(reader, reader.u16()), previous }
    }
    case kinds.DeleteRange: {
      const flags = reader.flags(rangeFlags | limited)
      const limit = (flags & limited) === 0 ? null : readLimit(reader, maxDeleteRange)
      return { _tag: "DeleteRange", range: readRange(reader, flags), limit }
    }
    case kinds.Get: {
      const at = reader.flags(atRevision) === 0 ? null : reader.u64() as Revision
      return { _tag: "Get", key: readKey(reader, reader.u16()), at }
    }
    default:
      if (kind !== kinds.List) reader.reject("an unknown operation")
      return readList(reader, reader.u8())
  }
}

const readSet = (reader: ByteReader, flags: number): TxnOperation => {
  const leaseId = (flags & set.leased) === 0 ? null : reader.u64() as LeaseId
  if (leaseId === 0) reader.reject("not a lease")
  const ttl = (flags & set.timed) === 0 ? undefined : reader.u64()
  if (ttl === 0 || (ttl !== undefined && ttl > maxTtlMs)) reader.reject("not a time to live")
  const increment = (flags & counts) === 0 ? undefined : readIncrement(reader, flags & counts)
  const keyLength = reader.u16()
  const valueLength = reader.u32()
  const key = readKey(reader, keyLength)
  const value = reader.view(valueLength)
  const operation = { _tag: "Set", key, value, previous: (flags & wantsPrevious) !== 0, leaseId } as const
  return (flags & (attached | counts)) === 0 ? operation : {
    ...operation,
    ...(increment !== undefined && { increment }),
    ...(ttl !== undefined && { ttl }),
    ...((flags & set.keepsLease) !== 0 && { keepLease: true }),
    ...((flags & set.keepsValue) !== 0 && { keepValue: true })
  }
}

const readIncrement = (reader: ByteReader, sign: number): Increment => {
  const by = sign === counting.adds ? reader.u64() : -reader.u64()
  const window = reader.u64()
  if (sign === counts || Object.is(by, -0) || window > maxTtlMs) reader.reject("not an increment")
  return window === 0 ? { by } : { by, window }
}

const readLimit = (reader: ByteReader, most: number): number => {
  const limit = reader.u64()
  if (limit === 0 || limit > most) reader.reject("not a limit")
  return limit
}

const readList = (reader: ByteReader, flags: number): TxnOperation => {
  const has = (flag: number): boolean => (flags & flag) !== 0
  const limit = readLimit(reader, maxListed)
  const at = has(list.at) ? reader.u64() as Revision : null
  const prefixLength = has(list.prefix) ? reader.u16() : null
  const fromLength = has(hasFrom) ? reader.u16() : null
  const toLength = has(hasTo) ? reader.u16() : null
  const afterLength = has(list.after) ? reader.u16() : null
  return {
    _tag: "List",
    prefix: prefixLength === null ? null : readKey(reader, prefixLength),
    from: readBound(reader, fromLength),
    to: readBound(reader, toLength),
    after: readBound(reader, afterLength),
    reverse: has(list.reverse),
    keysOnly: has(list.keysOnly),
    count: has(list.count),
    limit,
    at
  }
}
