/**
 * Decides whether a snapshot needs the store's history. The history holds deleted values, which must leave the bucket
 * after `backupKeep`. Only a transaction that both reads the past and writes needs it, since it fails without it.
 *
 * Invariant (I154): no entry follows a snapshot in the chain if it would fail for the history that the snapshot lacks.
 */
import type { LogEntry, SnapshotContent } from "@distkv/core"
import { findOldestRead, type Permit } from "@distkv/core/internal/backup"
import type { Base, Link } from "./chain/Record.ts"

export class PastReaders {
  private readonly permit: Pick<Permit, "pastReaderIndex">
  /** The index of the latest such transaction that was read for the chain, or is expected. */
  private noted = 0
  /** The index of one that needs more history than the latest snapshot has. */
  private refused = 0
  /** The last entry that `admit` has seen, and the last one of the chain that it has not. */
  private seen = 0
  private unseen = 0

  constructor(permit: PastReaders["permit"]) {
    this.permit = permit
  }

  /** The index of the latest such transaction. While commits wait, those count too that are only in the log. */
  private get latest(): number {
    return Math.max(this.noted, this.permit.pastReaderIndex)
  }

  /** Notes a tail that another node may have written. */
  noteTail({ last }: Link): void {
    if (last.index > this.seen) this.unseen = last.index
  }

  /** Such a transaction waits outside of the log for a snapshot with the history. */
  expect({ last }: Link): void {
    this.noted = Math.max(this.noted, last.index + 1)
  }

  /** The first of these entries, as far as they may follow the tail. */
  admit({ base }: Link, entries: ReadonlyArray<LogEntry>): ReadonlyArray<LogEntry> {
    for (const [place, entry] of entries.entries()) {
      const oldest = findOldestRead(entry.record)
      this.seen = entry.index
      if (oldest < Infinity) this.noted = Math.max(this.noted, entry.index)
      if (oldest >= (base?.historyFrom ?? 0)) continue
      this.refused = entry.index
      return entries.slice(0, place)
    }
    return entries
  }

  /** True if the next entry was refused, so that only a snapshot can continue the chain. */
  blocks({ base, last }: Link): boolean {
    return base?.historyFrom !== undefined && this.refused === last.index + 1
  }

  chooseContent({ base }: Link): SnapshotContent {
    return this.latest <= (base?.index ?? 0) ? "present" : "whole"
  }

  /** False if entries that were logged during the upload of a snapshot may need the history that it lacks. */
  allows({ historyFrom, index }: Omit<Base, "record">): boolean {
    return historyFrom === undefined || Math.max(this.latest, this.unseen) <= index
  }
}
