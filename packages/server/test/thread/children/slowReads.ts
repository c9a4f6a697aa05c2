/**
 * Preloaded by `NODE_OPTIONS`. In a node's thread, each look at the free space is announced, and then stays in LMDB's
 * native code for a while, with the file `BATCH_FILE`.
 */
import { realDisk } from "@distkv/storage-lmdb/internal"
import { open } from "lmdb"
import { writeSync } from "node:fs"
import { BroadcastChannel, isMainThread } from "node:worker_threads"

if (!isMainThread) {
  const { freeBytes } = realDisk
  const readSlowly = (directory: string): Promise<number> => {
    const rows = open({ path: process.env["BATCH_FILE"]! })
    rows.getStats()
    new BroadcastChannel("batches").postMessage("begun")
    for (const end = performance.now() + 300; performance.now() < end;) rows.getStats()
    writeSync(2, "finished\n")
    return freeBytes(directory)
  }
  Object.assign(realDisk, { freeBytes: readSlowly })
}
