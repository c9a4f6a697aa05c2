/**
 * Estimates the memory that a change takes while its checkpoint is written. That is many times its size, because the
 * store copies values into rows, history and a batch, and holds each changed page until the commit.
 *
 * Invariant: the estimate differs between nodes. It decides when a command is applied, and never what it does.
 */
import type { HistoryEvent } from "../../domain/HistoryEvent.ts"
import { guessChanges } from "../Commands.ts"

/** The objects that stand for one change, in the node's thread and in the one that commits. */
const objectBytes = 1024
const pageBytes = 4096
/** A value up to this size is stored in its row and again in the history. A larger one is stored once. */
const inlineBytes = 1024
/** How often each stored byte is in memory at the peak. */
const copies = 4

/** About the memory for an entry of an index, which is short, and seldom a neighbour of the one before. */
export const indexEntryBytes: number = objectBytes + pageBytes

/** About the most memory for the deletion of a short key. */
export const deletionBytes: number = objectBytes + pageBytes + copies * inlineBytes

/** `isFirst` is true for the first change of its key since the last checkpoint began. Only that one adds a row. */
export const estimateChangeMemory = ({ entry, key, previous }: HistoryEvent, isFirst: boolean): number => {
  const valueBytes = entry === null ? 0 : entry.value.length
  const event = objectBytes + copies * (key.length + valueBytes)
  if (!isFirst) return event
  const row = copies * (key.length + (valueBytes > inlineBytes ? 0 : valueBytes))
  if (previous === null) return event + row + pageBytes
  // A range delete does not know the lengths of its values. Its keys are neighbours, which share their pages.
  if (previous.valueBytes === undefined) return event + row + copies * inlineBytes
  return event + row + pageBytes + (previous.valueBytes > inlineBytes ? 0 : copies * previous.valueBytes)
}

/** The same for a command that is not applied yet. A range without a limit may hold far more keys. */
export const estimateRecordMemory = (record: Uint8Array): number =>
  copies * record.length + guessChanges(record) * (objectBytes + pageBytes)
