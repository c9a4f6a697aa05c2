/**
 * What the roles share with the fibers of the continuous backup (`backup/`). With `takeoverAfter`, empty replicas
 * replace a cluster whose chain is silent, so a leader serves only for as long as its last record allows.
 *
 * Invariants: a leader takes no write, and confirms no read or keep-alive, after its permit has ended. It grants no
 * lease that is longer than the chain says. After a takeover, none is granted until those of the lost writes are over.
 */
import type { BackupStatus } from "../../DistKvStatus.ts"
import { commandKind } from "../../domain/Command.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import { kindOf } from "../../formats/RecordHeader.ts"
import { decodeCommand } from "../../store/Commands.ts"
import { isGranting } from "../../store/commands/GuardedTxn.ts"
import type { StateMachine } from "../../store/StateMachine.ts"

/** A takeover leaves this lease behind. While it lasts, no other is granted. */
export const takeoverLease = { id: Number.MAX_SAFE_INTEGER as LeaseId, owner: "takeover" } as const

export const awaitsLostLeases = ({ leases }: StateMachine): boolean =>
  leases.find(takeoverLease.id)?.owner === takeoverLease.owner

/** The ttl of the lease that a valid record grants; 0 if it grants none. */
export const grantedTtl = (record: Uint8Array): number => {
  const kind = kindOf(record)
  if (kind !== commandKind.GrantLease && !(kind === commandKind.GuardedTxn && isGranting(record))) return 0
  const command = decodeCommand(record)
  return (command._tag === "GrantLease" ? command : command._tag === "GuardedTxn" ? command.grant : null)?.ttl ?? 0
}

export class Permit {
  /** False while the chain may be sealed at this node's state. */
  mayCampaign = true
  /** The log keeps its entries after this index, if there is room. */
  neededAfter = Number.POSITIVE_INFINITY
  /** The longest ttl that a lease may have, or that a waiting write asks for. */
  wantedLeaseMs = 0
  readonly readStatus: () => BackupStatus
  private readonly isNeeded: boolean
  private given = { term: -1, until: 0, leaseMs: 0 }

  constructor(isNeeded: boolean, readStatus: () => BackupStatus) {
    this.readStatus = readStatus
    this.isNeeded = isNeeded
  }

  /** The time from which the leader of this term may not serve (milliseconds, monotonic). */
  endIn(term: number): number {
    if (!this.isNeeded) return Number.POSITIVE_INFINITY
    return this.given.term === term ? this.given.until : Number.NEGATIVE_INFINITY
  }

  get awaitsLongerLeases(): boolean {
    return this.isNeeded && this.wantedLeaseMs > this.given.leaseMs
  }

  give(term: number, until: number, leaseMs: number): void {
    this.given = { term, until, leaseMs: Math.min(leaseMs, this.wantedLeaseMs) }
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
