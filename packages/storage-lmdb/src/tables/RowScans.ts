/** Scans and counts of the sub-database `kv`. All of them throw `StorageFailed`. */
import type { Entry, Key, KeyCount, Revision, Scan } from "@distkv/core"
import type { RangeOptions } from "lmdb"
import { readDiskWaitMs, timeRead } from "../io/DiskWaits.ts"
import { reading } from "../io/Failure.ts"
import { rangeOfScan } from "../lmdb/ScanRange.ts"
import { uncopied } from "../lmdb/UncopiedRanges.ts"
import type { ViewOptions } from "./HistoryReader.ts"
import { decodeRowUnsafe, readCreateRevisionUnsafe, valueLengthOfRow } from "./StateRows.ts"
import type { StateTables } from "./StateTables.ts"

const doing = "the state cannot be read"

/** The keys that a count skips first. LMDB skips beyond the end of a range, so short ranges need short steps. */
const firstStep = 128
/** The most keys that a count skips at once, since every third one may be on a page that is not cached. */
const maxStep = 512

/** A count ends after so many keys, or once it has waited so long for the disk. */
export interface CountLimits {
  readonly most: number
  readonly maxWaitMs: number
}

const noKeys: KeyCount = { count: 0, doubtful: [], next: null }

/** As `scanUnsafe` of the store. With `lengthsOnly`, an entry has `valueBytes` instead of its value. */
export function* scanRows(
  tables: StateTables,
  view: ViewOptions,
  scan: Scan,
  { isUrgent = false, lengthsOnly = false }: Partial<Record<"isUrgent" | "lengthsOnly", boolean>>
): Generator<Entry, void, undefined> {
  const range = rangeOfScan(scan)
  if (range === null) return
  const findValue = scan.keysOnly || lengthsOnly ? null : tables.finder(view)
  const rows = reading(
    doing,
    () => tables.readAhead.scan(uncopied(tables.kv).getRange({ ...range, ...view }), isUrgent)[Symbol.iterator]()
  )
  try {
    while (true) {
      const entry = reading(doing, () => {
        const { done, value } = rows.next()
        if (done === true) return null
        const { key, value: row } = value
        const found = decodeRowUnsafe(key.toString() as Key, key, row, row.length, findValue)
        return lengthsOnly ? Object.assign(found, { valueBytes: valueLengthOfRow(row, row.length) }) : found
      })
      if (entry === null) return
      yield entry
    }
  } finally {
    rows.return?.()
  }
}

/** Counts the first `most` keys inside LMDB, which is about a hundred times as fast as reading their rows. */
export const countKeys = (
  { kv }: StateTables,
  view: ViewOptions,
  scan: Scan,
  { maxWaitMs, most }: CountLimits
): KeyCount => {
  const range = rangeOfScan(scan)
  if (range === null) return noKeys
  return reading(doing, () => {
    const pauseAt = readDiskWaitMs() + maxWaitMs
    let rest: RangeOptions = { ...range, ...view }
    for (let count = 0;;) {
      const offset = Math.min(most - count, Math.max(firstStep, count), maxStep)
      const [start] = timeRead(() => [...kv.getKeys({ ...rest, offset, limit: 1 })])
      if (start === undefined) return { ...noKeys, count: count + kv.getKeysCount(rest) }
      count += offset
      if (count === most || readDiskWaitMs() > pauseAt) return { ...noKeys, count, next: start.toString() as Key }
      rest = { ...rest, start }
    }
  })
}

/** Counts those of the first `most` keys that existed at `createdBy`. No key was created again after `lastRebirth`. */
export const countCreated = (
  { kv }: StateTables,
  view: ViewOptions,
  scan: Scan,
  { maxWaitMs, most }: CountLimits,
  createdBy: Revision,
  lastRebirth: Revision
): KeyCount => {
  const range = rangeOfScan(scan)
  if (range === null) return noKeys
  return reading(doing, () => {
    const doubtful: Array<Key> = []
    let count = 0
    const pauseAt = performance.now() + maxWaitMs
    let passed = 0
    for (const { key, value } of uncopied(kv).getRange({ ...range, ...view })) {
      const isLate = passed % 32 === 31 && performance.now() > pauseAt
      if (passed++ === most || isLate) return { count, doubtful, next: key.toString() as Key }
      const created = readCreateRevisionUnsafe(key, value)
      if (created <= createdBy) count++
      else if (created <= lastRebirth) doubtful.push(key.toString() as Key)
    }
    return { count, doubtful, next: null }
  })
}
