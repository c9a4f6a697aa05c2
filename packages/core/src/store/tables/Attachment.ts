/**
 * The attachment of a key that is set: a lease, a time to live, or nothing. A key has at most one of them, and a
 * set without these options detaches it.
 */
import { type LeaseId, maxLeaseKeys } from "../../domain/Lease.ts"
import { storesTtlInEntry } from "../../domain/LogRules.ts"
import type { Membership } from "../../domain/Membership.ts"
import type { SetFlaw } from "../../domain/Txn.ts"
import type { StoredMetadata } from "../../ports/StateStore.ts"
import type { KeyExpiry, KeyTime } from "../expiry/KeyExpiry.ts"
import type { Leases } from "./Leases.ts"

export interface Attachment {
  readonly leaseId: LeaseId | null
  readonly time?: KeyTime | undefined
  /** The time to live for the entry itself, so that its events and its past have it. */
  readonly ttl?: number | undefined
}

/** The options of a set that decide when its key expires. Callers may give one; of several, the last one counts. */
export interface AttachmentOptions {
  readonly leaseId: LeaseId | null
  readonly keepLease?: true | undefined
  readonly ttl?: number | undefined
  readonly keepValue?: true | undefined
}

/** The leases, and the keys that expire. */
export interface LeaseTables {
  readonly leases: Leases
  readonly ends: KeyExpiry
  readonly membership: Membership
}

export const detached: Attachment = { leaseId: null }

/**
 * Before it logs a set with a time to live, a leader makes sure that the store's clock is at most this many
 * milliseconds behind. They are added to the time, so that no key ends early.
 */
export const clockGrainMs = 100

/** The same for an increment, since a window is often as short as a second. */
export const windowGrainMs = 10

const timed = (time: KeyTime, membership: Membership): Attachment => ({
  leaseId: null,
  time,
  ttl: storesTtlInEntry(membership) ? time.ttl : undefined
})

/**
 * The attachment of a key that is set now, or why the set cannot be done. `attached` is the number of keys that the
 * same command has added to the lease so far.
 */
export const attachmentOf = (
  { keepLease, keepValue, leaseId, ttl }: AttachmentOptions,
  current: StoredMetadata | null,
  { ends, leases, membership }: LeaseTables,
  attached = 0
): Attachment | SetFlaw => {
  if (current === null && (keepLease === true || keepValue === true)) return "CompareFailed"
  if (ttl !== undefined) {
    return timed({ ttl, until: leases.clock.ms + (leases.isClockExact ? 0 : clockGrainMs) + ttl }, membership)
  }
  if (keepLease === true) {
    const time = current === null ? undefined : ends.timeOf(current.key, current.modRevision)
    return time === undefined ? { leaseId: current?.leaseId ?? null } : timed(time, membership)
  }
  if (leaseId === null) return detached
  if (leases.find(leaseId) === undefined) return "LeaseNotFound"
  return ends.countOf(leaseId) + attached < maxLeaseKeys || current?.leaseId === leaseId
    ? { leaseId }
    : "TooManyEntries"
}

/**
 * The attachment of a counter after an increment, and whether its time was over before. Its `ttl` is the rest of its
 * window, so the entry holds the whole answer, and a repeated call finds that in the past.
 */
export const attachCounter = (
  window: number | undefined,
  current: StoredMetadata | null,
  { ends, leases: { clock, isClockExact }, membership }: LeaseTables
): readonly [attachment: Attachment, isOver: boolean] => {
  const time = current === null ? undefined : ends.timeOf(current.key, current.modRevision)
  if (time !== undefined && time.until > clock.ms) {
    return [timed({ ttl: Math.min(time.ttl, time.until - clock.ms), until: time.until }, membership), false]
  }
  const attachment = window === undefined
    ? { leaseId: current?.leaseId ?? null }
    : timed({ ttl: window, until: clock.ms + (isClockExact ? 0 : windowGrainMs) + window }, membership)
  return [attachment, time !== undefined]
}
