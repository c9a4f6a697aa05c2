/** Leases, as callers of the service see them. A lease that is not kept alive ends, and its keys are deleted. */
import type { Effect, Scope } from "effect"
import type { CallOptions, WriteOptions } from "./DistKv.ts"
import type { LeaseExists, LeaseNotFound, ReadError, WriteError } from "./DistKvError.ts"
import type { LeaseId } from "./domain/Lease.ts"
import type { DurationInput } from "./domain/Milliseconds.ts"
import type { Revision } from "./domain/Position.ts"

/** The lease to grant. */
export interface GrantOptions {
  /** The lease ends if it is not kept alive for this long, up to ten years. At least 1.5 election timeouts. */
  readonly ttl: DurationInput
  /** From 1 to 2^53 - 1. Default: drawn at random, or derived from the idempotency key. */
  readonly id?: number | undefined
}

/** Times are in milliseconds. */
export interface Lease {
  readonly id: LeaseId
  /** The time to live in force, which can be longer than the one asked for. */
  readonly ttl: number
}

/** A lease with its remaining time and its keys. */
export interface LeaseState extends Lease {
  /** The lease ends after this time unless it is kept alive. */
  readonly remainingMs: number
  /** The keys attached to it, in order. */
  readonly keys: ReadonlyArray<string>
}

/** A lease that is kept alive until its scope closes. */
export interface HeldLease extends Lease {
  /**
   * Completes when the lease may have ended: when it could not be kept alive in time, or does not exist any more. It
   * counts from when the last successful keep-alive was sent, so it completes before the cluster ends the lease.
   */
  readonly lost: Effect.Effect<void>
}

/** With `after` or `limit`, a list of leases is one page, in the order of their ids. */
export interface LeaseListOptions extends CallOptions {
  /** Continue after this id: that of the last lease of the previous page. */
  readonly after?: number | undefined
  /** The maximum number of leases. Default: 1,000; maximum: 10,000. */
  readonly limit?: number | undefined
}

/** The calls for leases. */
export interface Leases {
  /** Fails with `Overloaded` if the cluster has 200,000 leases, or the caller's credential has its share of them. */
  readonly grant: (lease: GrantOptions, options?: WriteOptions) => Effect.Effect<Lease, WriteError | LeaseExists>
  /** Gives the lease its whole time to live again. */
  readonly keepAlive: (
    id: number,
    options?: CallOptions
  ) => Effect.Effect<{ readonly ttl: number }, ReadError | LeaseNotFound>
  /** Ends the lease, and deletes its keys at one revision. */
  readonly revoke: (
    id: number,
    options?: WriteOptions
  ) => Effect.Effect<{ readonly revision: Revision; readonly deleted: number }, WriteError | LeaseNotFound>
  readonly get: (id: number, options?: CallOptions) => Effect.Effect<LeaseState, ReadError | LeaseNotFound>
  /** All leases, or one page of them. A page with fewer leases than its `limit` is the last. */
  readonly list: (options?: LeaseListOptions) => Effect.Effect<ReadonlyArray<Lease>, ReadError>
}

/**
 * Grants a lease, keeps it alive in the background, and revokes it when the scope closes. A lost lease with a chosen
 * `id` is left to expire instead, since that id may be another caller's by then.
 */
export type HoldLease = (
  lease: GrantOptions,
  options?: CallOptions
) => Effect.Effect<HeldLease, WriteError | LeaseExists, Scope.Scope>
