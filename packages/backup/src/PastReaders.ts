/**
 * Decides whether a snapshot needs the store's history. The history holds deleted values, which must leave the bucket
 * after `backupKeep`. Only a transaction that both reads the past and writes needs it, since it fails without it.
 *
 * Invariant (I154): no entry follows a snapshot in the chain if it would fail for the history that the snapshot lacks.
 */
import type { LogEntry, SnapshotContent } from "@distkv/core"
import { findOldestRead } from "@distkv/core/internal/backup"
import type { Base, Link } from "./chain/Record.ts"

export class PastReaders {
  /** The index of the latest such transaction. */
  private latest = 0
  /** The index of one that needs more history than the latest snapshot has. */
  private refused = 0
  /** The last entry that `admit` has seen, and the last one of the chain that it has not. */
  private seen = 0
  private unseen = 0

  /** Notes a tail that another node may have written. */
  noteTail({ last }: Link): void {
    if (last.index > this.seen) this.unseen = last.index
  }

  /** Such a transaction waits outside of the log for a snapshot with the history. */
  expect({ last }: Link): void {
    this.latest = Math.max(this.latest, last.index + 1)
  }

  /** The first of these entries, as far as they may follow the tail. */
  admit({ base }: Link, entries: ReadonlyArray<LogEntry>): ReadonlyArray<LogEntry> {
    for (const [place, entry] of entries.entries()) {
      const oldest = findOldestRead(entry.record)
      this.seen = entry.index
      if (oldest < Infinity) this.latest = Math.max(this.latest, entry.index)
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

  /**
   * False if entries that were logged during the upload of a snapshot may need the history that it lacks. `logged` is
   * the index of such a transaction that may not have been uploaded yet.
   */
  allows({ historyFrom, index }: Omit<Base, "record">, logged = 0): boolean {
    return historyFrom === undefined || Math.max(this.latest, this.unseen, logged) <= index
  }
}
