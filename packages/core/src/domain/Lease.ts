/** Leases and times to live: the two ways in which a key can end without being deleted by a client. */
import { Schema } from "effect"

/** A lease, named by its client or drawn at random. It is never a revision. */
export const LeaseId = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER })).pipe(
  Schema.brand("LeaseId")
)
export type LeaseId = typeof LeaseId.Type

/**
 * The ids of workers' leases. Jobs run at least once anyway, so these leases guard no lock, and a takeover does not
 * delay them (`raft/leases/Permit.ts`).
 */
export const workerLeaseIds = { first: 9_006_000_000_000_000, count: 2 ** 32 } as const

export const isWorkerLease = (id: number): boolean =>
  id >= workerLeaseIds.first && id < workerLeaseIds.first + workerLeaseIds.count

/** Turns a random number into the id of an ordinary lease. */
export const avoidWorkerIds = (id: number): LeaseId => (isWorkerLease(id) ? id - workerLeaseIds.count : id) as LeaseId

/** The most leases of a cluster. Each node keeps all of them in memory. */
export const maxLeases = 200_000

/** The most keys that one lease holds. They are all deleted at one revision. */
export const maxLeaseKeys = 10_000

/** The longest time to live, of a lease or a key: ten years. */
export const maxTtlMs: number = 10 * 365 * 24 * 60 * 60 * 1000

/** A time to live in milliseconds. */
export const Ttl = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: maxTtlMs }))

/** Adds a time to live to an entry or its metadata, if there is one. */
export const withTtl = <A extends { readonly ttl?: number }>(entry: A, ttl: number | undefined): A =>
  ttl === undefined ? entry : { ...entry, ttl }

/** The id of the credential that granted a lease: a token's hash, or a key's fingerprint. */
export const LeaseOwner = Schema.String.check(
  Schema.makeFilter((name: string) => (name.length > 0 && name.length <= 64 && name.isWellFormed()) || "not a name")
)

/** The most leases that one message names. */
export const maxLeasesAtOnce = 4096
