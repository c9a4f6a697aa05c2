/** The memory of a simulated machine: the bound of its checkpoints, and a page cache that each start finds empty. */
import type { Entry, Scan, StateStore } from "@distkv/core"
import type { SimHost } from "./SimHost.ts"

export class SimMemory {
  /** The store's `checkpointMemoryBytes`, from the next start on. */
  checkpointBytes: number | undefined = undefined
  /** How long the first read of a row waits, from the next start on. */
  missMs = 0
  /** The number of rows at which the cache is emptied. */
  cachedRows: number = Infinity
  /** If false, the store only reports its waits. Turns then end at many more places, and no node is slower. */
  blocks = true

  extend(store: StateStore["Service"], host: SimHost): StateStore["Service"] {
    const bounded = { ...store, checkpointMemoryBytes: this.checkpointBytes }
    if (this.missMs === 0) return bounded
    const { expiry } = store
    const cached = new Set<string>()
    let waitedMs = 0
    const read = <A>(row: string, result: A): A => {
      if (cached.has(row)) return result
      if (cached.size >= this.cachedRows) cached.clear()
      cached.add(row)
      waitedMs += this.missMs
      if (this.blocks) host.work(this.missMs)
      return result
    }
    return {
      ...bounded,
      diskWaitMs: () => waitedMs,
      getUnsafe: (key) => read(key, store.getUnsafe(key)),
      metadataUnsafe: (key) => read(key, store.metadataUnsafe(key)),
      *scanUnsafe(scan: Scan): Generator<Entry> {
        for (const entry of store.scanUnsafe(scan)) yield read(entry.key, entry)
      },
      expiry: expiry && { ...expiry, findUnsafe: (key, at) => read(`\0${key}`, expiry.findUnsafe(key, at)) }
    }
  }
}
