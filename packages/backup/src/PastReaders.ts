/**
 * Decides whether a snapshot needs the store's history. The history holds deleted values, which must leave the bucket
 * after `backupKeep`. Only a transaction that both reads the past and writes needs it, since it fails without it.
 *
 * Invariant (I154): no entry follows a snapshot in the chain if it would fail for the history that the snapshot lacks.
 */
import type { LogEntry, SnapshotContent } from "@distkv/core"
import { commandKind, decodeCommand } from "@distkv/core/internal/backup"
import type { Base, Link } from "./chain/Record.ts"

/** The oldest revision on which the changes of an entry depend; infinite if they depend on none. */
const findOldestRead = ({ kind, record }: LogEntry): number => {
  const command = kind === commandKind.GuardedTxn ? decodeCommand(record) : null
  if (command?._tag !== "GuardedTxn") return Infinity
  const operations = [...command.whenHeld, ...command.otherwise]
  const isRead = operations.every((one) => "at" in one) && command.grant === undefined && command.claim === undefined
  return isRead ? Infinity : Math.min(...operations.map((one) => "at" in one ? one.at ?? Infinity : Infinity))
}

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

  /** The first of these entries, as far as they may follow the tail. */
  admit({ base }: Link, entries: ReadonlyArray<LogEntry>): ReadonlyArray<LogEntry> {
    for (const [place, entry] of entries.entries()) {
      const oldest = findOldestRead(entry)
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

  /** False if entries that were appended during the upload of a snapshot may need the history that it lacks. */
  allows({ historyFrom, index }: Omit<Base, "record">): boolean {
    return historyFrom === undefined || Math.max(this.latest, this.unseen) <= index
  }
}
