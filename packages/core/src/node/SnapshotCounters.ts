/** Counters of snapshots since the node's start, for its metrics. */
export interface SnapshotCounters {
  built: number
  buildSeconds: number
  sentBytes: number
  receivedBytes: number
  installed: number
  /** The time from the last received byte to the new state. */
  installSeconds: number
  /** Snapshots that could not be built, read, stored or prepared, or for which the disk had no room. */
  failed: number
  /** The last entry of the latest snapshot that was built or installed; 0 if there was none. */
  lastIndex: number
  /** True while a snapshot is being built, or received. */
  building: boolean
  receiving: boolean
}

export const zeroSnapshotCounters = (): SnapshotCounters => ({
  built: 0,
  buildSeconds: 0,
  sentBytes: 0,
  receivedBytes: 0,
  installed: 0,
  installSeconds: 0,
  failed: 0,
  lastIndex: 0,
  building: false,
  receiving: false
})
