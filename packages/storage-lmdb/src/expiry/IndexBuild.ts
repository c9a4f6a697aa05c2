/**
 * Builds the index of expiring keys for a state that lacks a current one, in many small commits. Only the last
 * one makes the index valid, so after a crash the next start begins again.
 */
import type { LogIndex } from "@distkv/core"
import { Turns } from "../io/Turns.ts"
import { Batch } from "../lmdb/Environment.ts"
import type { StateTables } from "../tables/StateTables.ts"
import { encodeNumber, stampKey } from "./IndexRows.ts"
import { IndexWriter } from "./IndexWriter.ts"

const commitRows = 16_384
const commitBytes = 2 * 1024 * 1024
/** Pages may be half empty, and each row has a header. */
const spaceFactor = 4

export const noRoomForIndex: string =
  "the disk has no room above its reserve for the index of keys with a lease or a " +
  "time to live, so they all stay in memory and may exhaust the heap: free some space, and restart this node"

export interface IndexBuild {
  readonly tables: StateTables
  readonly applied: LogIndex
  /** All rows of `sessions`. */
  readonly rows: Iterable<Uint8Array>
  readonly commit: (batch: Batch) => Promise<void>
  /** The free bytes above the reserve. */
  readonly spaceLeft: () => Promise<number>
}

/** Does nothing if the index is up to date. Returns false, and leaves no index, if the disk has no room for it. */
export const buildIndex = async ({ applied, commit, rows, spaceLeft, tables }: IndexBuild): Promise<boolean> => {
  const { expiry } = tables
  if (expiry.getBinary(stampKey)?.equals(encodeNumber(stampKey, applied)) === true) return true
  const clear = async (): Promise<void> => {
    const batch = new Batch()
    if ([...expiry.getKeys({ limit: 1 })].length > 0) batch.clear(expiry)
    await commit(batch)
  }
  await clear()
  const [writer, turns] = [new IndexWriter(tables), new Turns()]
  let batch = new Batch()
  for (const row of rows) {
    writer.add(batch, row)
    if (turns.isOver(row.length)) await turns.next()
    if (batch.size < commitRows && batch.bytes < commitBytes) continue
    if (await spaceLeft() < spaceFactor * batch.bytes) return clear().then(() => false)
    writer.flush(batch)
    await commit(batch)
    batch = new Batch()
  }
  // The rest is smaller than a checkpoint, for which the reserve is kept.
  writer.end(batch, applied)
  await commit(batch)
  return true
}
