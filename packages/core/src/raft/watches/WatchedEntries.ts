/**
 * Tracks if a follower's watches wait for a commit. If so, the follower asks its leader to announce commits at once.
 * Each announcement costs an append and its reply, so it asks only while new entries may change watched keys.
 *
 * Invariant: if an entry that is not known to be committed may change a watched key, the last report has asked, or
 * `isUrgent` is true.
 */
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { commandIn, definitionOf } from "../../store/Commands.ts"
import type { CommitInterest } from "../roles/Follower.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { Watches } from "./Watches.ts"

export class WatchedEntries implements CommitInterest {
  private readonly node: NodeState
  private readonly watches: Watches
  /** The last entry that may change a watched key. */
  private last = 0 as LogIndex
  /** `Watches.opened` at the last check. */
  private opened = 0
  private hasAsked = false
  /** The commit index at the last report. */
  private reported = 0 as LogIndex

  constructor(node: NodeState, watches: Watches) {
    this.node = node
    this.watches = watches
  }

  reset(): void {
    this.last = 0 as LogIndex
    this.opened = 0
    this.hasAsked = false
    this.reported = 0 as LogIndex
  }

  appended(entries: ReadonlyArray<LogEntry>): void {
    const { node: { commit }, watches } = this
    if (watches.count === 0) return
    for (const entry of entries) {
      if (entry.index <= commit || entry.index <= this.last) continue
      const command = commandIn(entry.record)
      if (command === null || definitionOf(command).mayChange(command, watches.covers)) this.last = entry.index
    }
  }

  get isUrgent(): boolean {
    return !this.hasAsked && this.isWatchedAfter(this.node.commit)
  }

  /** Keeps asking if there was a watched entry since the last report. */
  report(): boolean {
    this.hasAsked = this.isWatchedAfter(this.reported)
    this.reported = this.node.commit
    return this.hasAsked
  }

  private isWatchedAfter(index: LogIndex): boolean {
    const { node: { log }, watches } = this
    if (watches.count === 0) return false
    // Entries that came before a watch were not compared with its range.
    if (watches.opened !== this.opened) this.last = log.last
    this.opened = watches.opened
    return this.last > index
  }
}
