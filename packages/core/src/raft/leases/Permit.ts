/**
 * What the roles share with the continuous backup (`packages/backup`). With `takeoverAfter`, empty replicas
 * replace a cluster whose chain is silent, so a leader serves only for as long as its last record allows.
 *
 * Invariants: a leader takes no write, and confirms no read or keep-alive, after its permit has ended. It grants no
 * lease that is longer than the chain says. After a takeover, none is granted until those of the lost writes are over.
 * The leases of workers are exempt from both rules.
 */
import type { BackupStatus } from "../../DistKvStatus.ts"
import { commandKind } from "../../domain/Command.ts"
import { isWorkerLease, type LeaseId } from "../../domain/Lease.ts"
import { kindOf } from "../../formats/RecordHeader.ts"
import { decodeCommand } from "../../store/Commands.ts"
import { isGranting } from "../../store/commands/GuardedTxn.ts"
import type { StateMachine } from "../../store/StateMachine.ts"
import type { Lease, Leases } from "../../store/tables/Leases.ts"
import { withoutNotes } from "../notes/Notes.ts"
import { shortLeaseMs } from "./LongLeases.ts"

/** A takeover leaves this lease behind. While it lasts, no other is granted. */
export const takeoverLease = { id: Number.MAX_SAFE_INTEGER as LeaseId, owner: "takeover" } as const

export const awaitsLostLeases = ({ leases }: StateMachine): boolean =>
  leases.find(takeoverLease.id)?.owner === takeoverLease.owner

/** True for a short lease from before a takeover. It is not renewed, because it may have ended in the lost writes. */
export const isLostLease = (machine: StateMachine, { id, ttl }: Lease): boolean =>
  awaitsLostLeases(machine) && ttl <= shortLeaseMs && !isWorkerLease(id)

/** The longest ttl of the leases that may hold a lock. */
export const findLongestTtl = (leases: Leases): number => {
  let longest = 0
  for (const lease of withoutNotes(leases).values()) {
    if (!isWorkerLease(lease.id)) longest = Math.max(longest, lease.ttl)
  }
  return longest
}

/** The ttl of the lease that a valid record grants; 0 if it grants none, or a worker's. */
export const grantedTtl = (record: Uint8Array): number => {
  const kind = kindOf(record)
  if (kind !== commandKind.GrantLease && !(kind === commandKind.GuardedTxn && isGranting(record))) return 0
  const command = decodeCommand(record)
  const grant = command._tag === "GrantLease" ? command : command._tag === "GuardedTxn" ? command.grant : undefined
  return grant === undefined || isWorkerLease(grant.lease) ? 0 : grant.ttl
}

export class Permit {
  /** False while the chain may be sealed at this node's state. Once the node runs, only a message changes it. */
  mayCampaign = true
  /** True while the directory may be older than the backup, so that the node must not serve. A message ends that. */
  awaitsComparison = false
  /** The log keeps its entries after this index, if there is room. */
  neededAfter = Number.POSITIVE_INFINITY
  /** The longest ttl that a lease may have, or that a waiting write asks for. */
  wantedLeaseMs = 0
  readonly readStatus: () => BackupStatus
  /** True with `takeoverAfter`. */
  readonly isNeeded: boolean
  /** The last entry that can be restored, and the last one for which a caller waits. */
  uploadedIndex = 0
  demandedIndex = 0
  /** True if this node's settings ask for `UploadHold.ts`, and if that was on when it last led. */
  readonly wantsHold: boolean
  holdsCommits = false
  /** The last entry that a quorum has held for this node. No leader can replace it, so it may be uploaded. */
  agreedIndex = 0
  /** Since when no commit has followed an upload, although entries wait for one (milliseconds, monotonic). */
  waitingSince: number | null = null
  /** True while no entry can be uploaded: the last request has failed, or the chain needs a snapshot first. */
  isStuck = false
  /** The first revision whose history the latest snapshot has, and since when a write has wanted an earlier one. */
  historyFrom = 0
  historyWantedAt: number | null = null
  /** Where the last write that reads the history has entered this node's log, uploaded or not. */
  pastReaderIndex = 0
  private given = { term: -1, until: 0, leaseMs: 0 }

  constructor(isNeeded: boolean, readStatus: () => BackupStatus, wantsHold = false) {
    this.wantsHold = wantsHold
    this.readStatus = readStatus
    this.isNeeded = isNeeded
  }

  /** The time from which the leader of this term may not serve (milliseconds, monotonic). */
  endIn(term: number): number {
    if (this.awaitsComparison) return Number.NEGATIVE_INFINITY
    if (!this.isNeeded) return Number.POSITIVE_INFINITY
    return this.given.term === term ? this.given.until : Number.NEGATIVE_INFINITY
  }

  get awaitsLongerLeases(): boolean {
    return this.isNeeded && this.wantedLeaseMs > this.given.leaseMs
  }

  give(term: number, until: number, leaseMs: number): void {
    this.given = { term, until, leaseMs: Math.min(leaseMs, this.wantedLeaseMs) }
  }

  /** False if the caller must wait for the upload of this applied entry, which then begins at once. */
  demandUpload(index: number): boolean {
    if (!this.isNeeded) return true
    this.demandedIndex = Math.max(this.demandedIndex, index)
    return index <= this.uploadedIndex
  }

  /** No lease is longer than this any more. */
  shortenLeases(leaseMs: number): void {
    this.wantedLeaseMs = leaseMs
    this.given.leaseMs = Math.min(this.given.leaseMs, leaseMs)
  }

  /** False if the grant must wait for the next record. */
  allowsLease(ttl: number): boolean {
    this.wantedLeaseMs = Math.max(this.wantedLeaseMs, ttl)
    return !this.isNeeded || ttl <= this.given.leaseMs
  }
}

interface Permitted {
  readonly parts: { readonly permit?: Permit | undefined }
  readonly term: number
  readonly now: number
}

export const mayServe = ({ now, parts: { permit }, term }: Permitted): boolean =>
  permit === undefined || now < permit.endIn(term)
