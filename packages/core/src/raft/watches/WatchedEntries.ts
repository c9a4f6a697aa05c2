/**
 * Whether a follower's watches wait for a commit. If so, it asks its leader to tell it of commits at once. That costs
 * an append and its reply for each, so it asks only while the entries that it gets may change watched keys.
 *
 * Invariant: if an entry that is not known to be committed may change a watched key, the last report has asked, or
 * `isUrgent` is true.
 */
import { commandKind } from "../../domain/Command.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { definitionOf } from "../../store/Commands.ts"
import { testPutKey } from "../../store/commands/Put.ts"
import type { NodeState } from "../roles/NodeState.ts"

export class WatchedEntries {
  private readonly node: NodeState
  /** The last entry that may change a watched key. */
  private last = 0 as LogIndex
  /** `Watches.opened` at the last look. */
  private opened = 0
  private hasAsked = false
  /** The commit index at the last report. */
  private reported = 0 as LogIndex

  constructor(node: NodeState) {
    this.node = node
  }

  /** Looks at the entries of an append. */
  appended(entries: ReadonlyArray<LogEntry>): void {
    const { commit, machine, watches } = this.node
    if (watches.count === 0) return
    for (const entry of entries) {
      if (entry.index <= commit || entry.index <= this.last) continue
      if (entry.kind === commandKind.Put && !testPutKey(entry.record, watches.mayCover)) continue
      const command = machine.early.read(entry)
      if (command === null || definitionOf(command).mayChange(command, watches.covers)) this.last = entry.index
    }
  }

  /** True if a report is needed before it is due. */
  get isUrgent(): boolean {
    return !this.hasAsked && this.isWatchedAfter(this.node.commit)
  }

  /** Returns true if the report shall ask. It goes on asking if there was a watched entry since the last one. */
  report(): boolean {
    this.hasAsked = this.isWatchedAfter(this.reported)
    this.reported = this.node.commit
    return this.hasAsked
  }

  private isWatchedAfter(index: LogIndex): boolean {
    const { log, watches } = this.node
    if (watches.count === 0) return false
    // Entries that came before a watch were not compared with its range.
    if (watches.opened !== this.opened) this.last = log.last
    this.opened = watches.opened
    return this.last > index
  }
}
