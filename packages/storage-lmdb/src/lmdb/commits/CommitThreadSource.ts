/**
 * The program of the thread that commits batches, in one transaction each. `PackedBatch.ts` has their layout.
 *
 * LMDB inserts each changed page into a sorted list, which takes time that grows with the square of their number; the
 * published binaries are not even optimised. A nested transaction has a list of its own, which is merged in one pass.
 * So a scattered batch is committed in parts.
 */
import { changeHeadBytes, clearing, removal } from "./PackedBatch.ts"

export interface ThreadData {
  /** The file of the package `lmdb`. */
  readonly lmdb: string
  /** The file of Yarn's Plug'n'Play, or null. */
  readonly resolver: string | null
  readonly rootOptions: object
  readonly tableOptions: object
  readonly unfinishedKey: Uint8Array
  /** 1 while the thread starts, and from the sending of a batch until its commit has ended. */
  readonly busy: Int32Array
}

const changesPerPart = 512
/** Only the outermost transaction can write pages out early, as it must at 131,071 of them. */
const maxNestedChanges = 32_768
/** With fewer changes, or for a smaller row, appending saves too little space to pay for finding the last key. */
const minAppendingChanges = 256
const minAppendedBytes = 400

export const commitThreadSource: string = `
const { parentPort, workerData } = require("node:worker_threads")
const { busy, lmdb, resolver, rootOptions, tableOptions } = workerData
if (resolver !== null) require(resolver).setup()
const unfinishedKey = Buffer.from(workerData.unfinishedKey)
const root = require(lmdb).open(rootOptions)
const opened = new Map()

const findTable = (name) => {
  if (!opened.has(name)) opened.set(name, root.openDB({ name, ...tableOptions }))
  return opened.get(name)
}

const readChanges = (batch) => {
  const [bytes, tables, changes] = [Buffer.from(batch.memory), batch.tables.map(findTable), []]
  for (let at = 0; at < batch.bytes;) {
    const [keyLength, length, table] = [bytes.readUInt16LE(at), bytes.readUInt32LE(at + 2), tables[bytes[at + 6]]]
    at += ${changeHeadBytes}
    // The table and the key as text, which compares faster than bytes do.
    const order = batch.isScattered ? bytes.toString("latin1", at - 1, at + keyLength) : ""
    const key = length === ${clearing} ? null : bytes.subarray(at, at += keyLength)
    const value = key === null || length === ${removal} ? null : bytes.subarray(at, at += length)
    changes.push({ table, order, key, value })
  }
  return changes
}

// A row behind the last one is appended, which leaves the page before it full. A split would move a row out of it.
const tryAppend = (lastKeys, { key, table, value }) => {
  if (!lastKeys.has(table)) lastKeys.set(table, [...table.getKeys({ reverse: true, limit: 1 })][0] ?? Buffer.alloc(0))
  if (Buffer.compare(key, lastKeys.get(table)) <= 0) return false
  lastKeys.set(table, key)
  return table.putSync(key, value, { append: true })
}

const apply = (changes) => {
  const lastKeys = changes.length < ${minAppendingChanges} ? null : new Map()
  for (const change of changes) {
    const { key, table, value } = change
    if (key === null) table.clearSync()
    else if (value === null) table.removeSync(key)
    else if (lastKeys === null || value.length < ${minAppendedBytes} || !tryAppend(lastKeys, change)) {
      table.putSync(key, value)
    }
  }
}

const commitInParts = (changes) => {
  const meta = findTable("meta")
  // In the order of the keys, parts share few pages. Changes of the same key keep their order.
  changes.sort((a, b) => a.order < b.order ? -1 : Number(a.order > b.order))
  root.transactionSync(() => {
    // lmdb does not notice if a nested transaction cannot begin, for lack of memory, and would then commit this one.
    meta.putSync(unfinishedKey, unfinishedKey)
    for (let at = 0; at < Math.min(changes.length, ${maxNestedChanges}); at += ${changesPerPart}) {
      root.transactionSync(() => apply(changes.slice(at, at + ${changesPerPart})))
    }
    apply(changes.slice(${maxNestedChanges}))
    meta.removeSync(unfinishedKey)
  })
}

const answer = (message, transferred) => {
  // A reader that is kept would keep pages from being used again.
  root.resetReadTxn()
  Atomics.store(busy, 0, 0)
  Atomics.notify(busy, 0)
  parentPort.postMessage(message, transferred)
}

parentPort.on("message", (batch) => {
  if (batch === null) return void root.close().then(() => parentPort.postMessage("closed"))
  try {
    const changes = readChanges(batch)
    if (batch.isScattered) commitInParts(changes)
    else root.transactionSync(() => apply(changes))
  } catch (cause) {
    return answer({ failure: cause.message }, [])
  }
  answer({ memory: batch.memory }, [batch.memory])
})
answer("ready", [])
`
