/** The calls under `/v1/leases`. */
import type {
  CallOptions,
  GrantOptions,
  Lease,
  LeaseExists,
  LeaseId,
  LeaseListOptions,
  LeaseNotFound,
  LeaseState,
  Revision,
  WriteOptions
} from "@distkv/core/internal/contract"
import type { Effect } from "effect"
import type { ClientError } from "./DistKvClient.ts"
import * as Leases from "./http/LeaseOperations.ts"
import { type Asker, perform } from "./http/Operation.ts"

type Answer<A, E = never> = Effect.Effect<A, ClientError | E>

/** The calls of `DistKv.leases` over HTTP. */
export interface LeaseClient {
  readonly grant: (lease: GrantOptions, options?: WriteOptions) => Answer<Lease, LeaseExists>
  /** The time to live of each lease, which begins anew; null for those that have ended. */
  readonly keepAlive: (ids: ReadonlyArray<LeaseId>, options?: CallOptions) => Answer<ReadonlyArray<number | null>>
  readonly revoke: (
    id: number,
    options?: WriteOptions
  ) => Answer<{ readonly revision: Revision; readonly deleted: number }, LeaseNotFound>
  readonly get: (id: number, options?: CallOptions) => Answer<LeaseState, LeaseNotFound>
  readonly list: (options?: LeaseListOptions) => Answer<ReadonlyArray<Lease>>
}

export const leaseCalls = (asker: Asker): LeaseClient =>
  ({
    grant: (lease, options) => perform(asker, () => Leases.grant(lease, options?.idempotencyKey), options?.timeout),
    keepAlive: (ids, options) => perform(asker, () => Leases.keepAlive(ids), options?.timeout),
    revoke: (id, options) => perform(asker, () => Leases.revoke(id, options?.idempotencyKey), options?.timeout),
    get: (id, options) => perform(asker, () => Leases.get(id), options?.timeout),
    list: (options) => perform(asker, () => Leases.list(options), options?.timeout)
  }) as LeaseClient
