/**
 * The part of a state store that finds the keys that expire, so that a node need not keep them all in memory.
 *
 * The store derives it from their rows (`store/expiry/ExpiryRows.ts`). It is in no snapshot, so nodes with and without
 * it have the same replicated state.
 */
import type { Key } from "../domain/Entry.ts"
import type { LeaseId } from "../domain/Lease.ts"
import type { Revision } from "../domain/Position.ts"

/** A place in the order of expiry, which is by these numbers in turn, and so the same on all replicas. */
export interface ExpiryPlace {
  /** The end of a time to live, in milliseconds of the store's clock; 0 with a lease. */
  readonly until: number
  /** The revision that set the key, and the position of its event there. */
  readonly revision: Revision
  readonly position: number
}

/** A key with a lease or a time to live. */
export interface ExpiringKey extends ExpiryPlace {
  readonly key: Key
  readonly leaseId: LeaseId | null
  /** In milliseconds; 0 with a lease. */
  readonly ttl: number
}

/** All reads are as of the last checkpoint, and throw `StorageFailed`. The lease null stands for times to live. */
export interface ExpiryIndex {
  /** The memory that a node may use for keys that it could read here. */
  readonly cacheBytes: number
  /** The rows of `sessionsUnsafe` that are not those of expiring keys, under the same rules. */
  readonly otherRowsUnsafe: () => Iterable<Uint8Array>
  /** The number of keys of each lease that has any, under the same rules. */
  readonly countsUnsafe: () => Iterable<readonly [LeaseId | null, number]>
  /** The key, if it expires and was last set at this revision. */
  readonly findUnsafe: (key: Key, revision: Revision) => ExpiringKey | undefined
  /** A short page of a lease's keys in order, from a place on. It is empty only if there are no more. */
  readonly pageUnsafe: (lease: LeaseId | null, from: ExpiryPlace) => ReadonlyArray<ExpiringKey>
}
