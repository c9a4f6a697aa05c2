/** Leases. A lease that is not kept alive ends, and its keys are deleted. */
import type { CallOptions, Duration, WriteOptions } from "./Keys.ts"
import type { Held } from "./Locks.ts"

/** The lease to grant. */
export interface GrantOptions {
  /** The lease ends if it is not kept alive for this long, up to ten years. */
  readonly ttl: Duration
  /** From 1 to 2^53 - 1. Default: drawn at random. */
  readonly id?: number | undefined
}

/** A lease that was granted. */
export interface Lease {
  readonly id: number
  /** The time to live in force, in milliseconds. It is at least 1.5 election timeouts. */
  readonly ttl: number
}

/** A lease with its remaining time and its keys. */
export interface LeaseState extends Lease {
  readonly remainingMs: number
  readonly keys: ReadonlyArray<string>
}

/** A lease that is kept alive until it is released, which revokes it. */
export interface HeldLease extends Lease, Held {}

/** With `after` or `limit`, a list of leases is one page, in the order of their ids. */
export interface LeaseListOptions extends CallOptions {
  /** Continue after this id. */
  readonly after?: number | undefined
  /** Default: 1,000; maximum: 10,000. */
  readonly limit?: number | undefined
}

/** The calls for leases that you keep alive yourself. */
export interface Leases {
  readonly grant: (lease: GrantOptions, options?: WriteOptions) => Promise<Lease>
  /** Gives the lease its whole time to live again. */
  readonly keepAlive: (id: number, options?: CallOptions) => Promise<{ readonly ttl: number }>
  /** Ends the lease, and deletes its keys at one revision. */
  readonly revoke: (
    id: number,
    options?: WriteOptions
  ) => Promise<{ readonly revision: number; readonly deleted: number }>
  readonly get: (id: number, options?: CallOptions) => Promise<LeaseState>
  readonly list: (options?: LeaseListOptions) => Promise<ReadonlyArray<Lease>>
}
