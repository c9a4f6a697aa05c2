/** Preloaded by `NODE_OPTIONS`. In a node's thread, it announces each batch of LMDB, and then pauses within it. */
import { BroadcastChannel, isMainThread } from "node:worker_threads"
// oxlint-disable-next-line distkv/arrows -- no entry point reaches the inside of a batch
import { Batch } from "../../../../storage-lmdb/src/lmdb/Environment.ts"

if (!isMainThread) {
  const batches = new BroadcastChannel("batches")
  const record = Reflect.get(Batch.prototype, "record")
  Batch.prototype.record = function(this: Batch): void {
    // LMDB's writer begins before the end of a batch only if that is large.
    for (let changes = 0; changes < 5000; changes += this.size) record.call(this)
    batches.postMessage("begun")
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300)
  }
}
