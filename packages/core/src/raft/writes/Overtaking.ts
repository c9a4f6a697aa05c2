/**
 * Decides which small writes may pass those that wait for memory, so that an import does not delay locks and sessions.
 *
 * Invariant: a write passes none with which it shares a key, and none whose keys are unknown, such as a lease's end.
 */
import { findFootprint, type Footprint } from "../../domain/calls/Footprint.ts"
import { commandKind } from "../../domain/Command.ts"
import { compareKeys } from "../../domain/Entry.ts"
import { isWithin, type KeyInterval, keysWith } from "../../domain/KeyInterval.ts"
import { kindOf } from "../../formats/RecordHeader.ts"
import { decodeCommand } from "../../store/Commands.ts"
import { estimateRecordMemory } from "../../store/keys/CheckpointMemory.ts"
import type { PendingWrite } from "./PendingWrite.ts"

/** A small write has at most so many bytes and keys, and no range. */
const smallBytes = 4096
const smallKeys = 8
/** What the comparison with one waiting write takes of the reserve. That bounds the work behind a long queue. */
const comparisonBytes = 16

const allKeys = keysWith("")
/** These change no key, and no earlier write to keys can depend on them. */
const openingKinds: ReadonlySet<number> = new Set([commandKind.OpenSession, commandKind.OpenOwnedSession])

const readFootprint = ({ record }: PendingWrite): Footprint | undefined =>
  openingKinds.has(kindOf(record)) ? { changed: [], read: [], ranges: [] } : findFootprint(decodeCommand(record))

/** Ranges that contain all keys of a write. The keys themselves would take more memory than its record does. */
const findBounds = (write: PendingWrite): ReadonlyArray<KeyInterval> => {
  const footprint = readFootprint(write)
  if (footprint === undefined) return [allKeys]
  const keys = [...footprint.changed, ...footprint.read]
  if (keys.length === 0) return footprint.ranges
  const lowest = keys.reduce((a, b) => compareKeys(a, b) < 0 ? a : b)
  const highest = keys.reduce((a, b) => compareKeys(a, b) > 0 ? a : b)
  return [...footprint.ranges, { from: lowest, to: `${highest}\0` }]
}

const listKeysIfSmall = (write: PendingWrite): ReadonlyArray<string> | null => {
  const footprint = write.record.length > smallBytes ? undefined : readFootprint(write)
  if (footprint === undefined || footprint.ranges.length > 0) return null
  const keys = [...footprint.changed, ...footprint.read]
  return keys.length > smallKeys ? null : keys
}

export class Overtaking {
  /** The estimated memory that further small writes may take. */
  reserveBytes = 0
  private readonly bounds = new WeakMap<PendingWrite, ReadonlyArray<KeyInterval>>()

  /** True if the write may pass the waiting ones. It is charged to the reserve then. A write is judged only once. */
  admit(write: PendingWrite, waiting: ReadonlyArray<PendingWrite>): boolean {
    const keys = this.reserveBytes <= 0 || this.bounds.has(write) ? null : listKeysIfSmall(write)
    if (keys === null || waiting.findLast((earlier) => this.mayShare(earlier, keys)) !== undefined) {
      // Decoding it now spares the next small write from decoding the whole queue in one turn.
      this.boundsOf(write)
      return false
    }
    this.reserveBytes -= estimateRecordMemory(write.record)
    return true
  }

  private mayShare(earlier: PendingWrite, keys: ReadonlyArray<string>): boolean {
    this.reserveBytes -= comparisonBytes
    return earlier.phase === "Parked" &&
      this.boundsOf(earlier).some((range) => keys.some((key) => isWithin(range, key)))
  }

  private boundsOf(write: PendingWrite): ReadonlyArray<KeyInterval> {
    let bounds = this.bounds.get(write)
    if (bounds === undefined) this.bounds.set(write, bounds = findBounds(write))
    return bounds
  }
}
