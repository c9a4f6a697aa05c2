/**
 * Preloaded by `NODE_OPTIONS`. In a node's thread, each commit first writes a large batch to the LMDB file
 * `BATCH_FILE`, announces it, and pauses within it.
 */
import { realDisk } from "@distkv/storage-lmdb/internal"
import { open } from "lmdb"
import { writeSync } from "node:fs"
import { BroadcastChannel, isMainThread } from "node:worker_threads"

if (!isMainThread) {
  const batches = new BroadcastChannel("batches")
  const rows = open({ path: process.env["BATCH_FILE"]!, overlappingSync: false, eventTurnBatching: false })
  const writeSlowly = (): void => {
    // LMDB's writer begins before the end of a batch only if that is large.
    for (let key = 0; key < 5000; key++) void rows.put(key, "value")
    batches.postMessage("begun")
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300)
    writeSync(2, "finished\n")
  }
  Object.assign(realDisk, { commit: (run: () => Promise<void>) => rows.batch(writeSlowly).then(run) })
}
