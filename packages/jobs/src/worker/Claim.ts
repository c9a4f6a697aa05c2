/** A job that this process has claimed. */
import { type Entry, escapeLogText, type LeaseId, warnSparingly } from "@distkv/core/internal/contract"
import { type Ready, readyOf } from "@distkv/core/internal/jobs"
import type { Effect } from "effect"
import type { StoredQueue } from "../Layout.ts"

/** `attempts` includes this one. */
export interface Claim extends Ready {
  readonly queue: StoredQueue
  readonly lease: LeaseId
  /** The `modRevision` and the value of the `claim` entry. */
  readonly revision: number
  readonly claimant: string
  /** The value of the `element` entry; empty if that is missing. */
  readonly stored: Uint8Array
  /** The last known revision at which this claim has written the `ready` entry. */
  readyRevision: number
  /** Whether the job should be marked as stopped in order, and whether it is. Null if it never was. */
  mark: { isWanted: boolean; isStored: boolean; isSending: boolean } | null
  /** True once its ending is decided. */
  isEnding: boolean
  /** Called if the claim is lost, or the job is cancelled. */
  onStop: (reason: "lease" | "cancel") => void
}

/** `entries` are those of a `ClaimResponse`. */
export const readClaims = (
  queue: StoredQueue,
  entries: ReadonlyArray<Pick<Entry, "key" | "value">>,
  { claimant, lease, revision }: Pick<Claim, "claimant" | "lease" | "revision">
): ReadonlyArray<Claim> =>
  entries.flatMap((entry, index) => {
    const ready = entry.key.startsWith(queue.ready) ? readyOf(queue, entry) : null
    if (ready === null) return []
    const next = entries[index + 1]
    const stored = next?.key === queue.element + ready.id ? next.value : new Uint8Array()
    const state = { readyRevision: revision, mark: null, isEnding: false, onStop: () => undefined }
    return { ...ready, queue, lease, revision, claimant, stored, ...state }
  })

export const findHungKey = ({ id, queue, revision }: Claim): string => `${queue.hung}${id}/${revision}`

/** For log lines. */
export const nameClaim = ({ id, queue }: Claim): string => JSON.stringify(queue.element + id)

export const warnOfFailedJob = (claim: Claim, cause: string): Effect.Effect<void> =>
  warnSparingly(
    claim.queue.kv,
    `${claim.queue.base} failed`,
    `giving up on ${nameClaim(claim)}: ${escapeLogText(cause)}`
  )
