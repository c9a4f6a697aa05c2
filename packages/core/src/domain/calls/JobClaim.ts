/**
 * The last operation of a txn with which a worker gets its jobs: the store chooses due jobs, and claims them.
 *
 * Only our own workers use it. So it is a field beside `then`, and the public unions of operations and responses gain
 * no member.
 */
import { Schema } from "effect"
import { type Entry, Key } from "../Entry.ts"
import { LeaseId } from "../Lease.ts"

/** The most jobs of one claim. */
export const maxClaimedJobs = 128
/** The highest limit of running jobs, since each claim counts them. */
export const maxRunningLimit = 10_000
export const maxCursors = 5

const upTo = (maximum: number) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum }))

/** At a job that must run alone, a claim stops and reports it, skips it, or takes it and nothing else. */
export const SuspectRule = Schema.Literals(["stop", "skip", "take"])
export type SuspectRule = typeof SuspectRule.Type

export const JobClaim = Schema.Struct({
  /** The base of the queue's keys. */
  queue: Key,
  /** Without a lease, nothing is claimed. */
  lease: Schema.NullOr(LeaseId),
  limit: upTo(maxClaimedJobs),
  /** The caller's wall clock, by which jobs are due. */
  now: upTo(Number.MAX_SAFE_INTEGER),
  /** The most `claim` entries that the queue may have afterwards, or 0 for any number. */
  maxRunning: upTo(maxRunningLimit),
  suspects: SuspectRule,
  /** See `Progress.sole`. */
  sole: Schema.Boolean,
  /** The value of the `claim` entries. */
  claimant: Key,
  /** The `after` of an earlier response. */
  after: Schema.Array(Key).check(Schema.isMaxLength(maxCursors))
})
export type JobClaim = typeof JobClaim.Type

/** It follows the responses of `then`. */
export interface ClaimResponse {
  /** For each job its `ready` entry after the claim, and then its `element` entry if it has one. */
  readonly entries: ReadonlyArray<Entry>
  /** True if another claim may find more at once. */
  readonly more: boolean
  /** Otherwise, when the next job is due. Null if there is none, or if a pause or `maxRunning` holds it back. */
  readonly nextDueAt: number | null
  readonly hasSuspect: boolean
  /** For each priority with many running jobs, the `ready` key up to which the next claim need not search. */
  readonly after: ReadonlyArray<Key>
}

/** The claim of a txn. Before the txn is checked, it may be anything. */
export const findClaim = (txn: object): JobClaim | undefined => (txn as { readonly claim?: JobClaim }).claim
