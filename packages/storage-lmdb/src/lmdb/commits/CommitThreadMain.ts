/**
 * The thread that commits large batches, in one transaction each.
 *
 * LMDB inserts each changed page into a sorted list, which takes time that grows with the square of their number; the
 * published binaries are not even optimised. A nested transaction has a list of its own, which is merged in one pass.
 * Only the synchronous interface has those, hence a thread.
 */
import type { Database } from "lmdb"
import { parentPort, workerData } from "node:worker_threads"
import { openRoot, openTable, unfinishedKey } from "../Opening.ts"
import { type Change, type Committed, type PackedBatch, readChanges } from "./PackedBatch.ts"

export interface ThreadData {
  readonly path: string
  /** 1 from the sending of a batch until its commit has ended. */
  readonly busy: Int32Array
}

const changesPerPart = 512
/** Only the outermost transaction can write pages out early, as it must at 131,071 of them. */
const maxNestedChanges = 32_768

const { busy, path } = workerData as ThreadData
const port = parentPort!
const root = openRoot(path)
const opened = new Map<string, Database<Buffer, Buffer>>()

const findTable = (name: string): Database<Buffer, Buffer> => {
  if (!opened.has(name)) opened.set(name, openTable(root, name))
  return opened.get(name)!
}

const commit = (batch: PackedBatch): void => {
  const tables = batch.tables.map(findTable)
  const meta = findTable("meta")
  // In the order of the keys, parts share few pages. Changes of the same key keep their order.
  const changes = readChanges(batch).sort((a, b) => a.order < b.order ? -1 : Number(a.order > b.order))
  const apply = (some: ReadonlyArray<Change>): void => {
    for (const { key, table, value } of some) {
      if (value === null) tables[table]!.removeSync(key)
      else tables[table]!.putSync(key, value)
    }
  }
  root.transactionSync(() => {
    // lmdb does not notice if a nested transaction cannot begin, for lack of memory, and would then commit this one.
    meta.putSync(unfinishedKey, unfinishedKey)
    for (let at = 0; at < Math.min(changes.length, maxNestedChanges); at += changesPerPart) {
      root.transactionSync(() => apply(changes.slice(at, at + changesPerPart)))
    }
    apply(changes.slice(maxNestedChanges))
    meta.removeSync(unfinishedKey)
  })
}

port.on("message", (batch: PackedBatch | null) => {
  if (batch === null) return void root.close().then(() => port.close())
  let answer: Committed = { memory: batch.memory }
  try {
    commit(batch)
  } catch (cause) {
    answer = { failure: cause instanceof Error ? cause.message : String(cause) }
  }
  // A reader that is kept would keep pages from being used again.
  root.resetReadTxn()
  Atomics.store(busy, 0, 0)
  Atomics.notify(busy, 0)
  port.postMessage(answer, "memory" in answer ? [answer.memory] : [])
})
port.postMessage("ready")
