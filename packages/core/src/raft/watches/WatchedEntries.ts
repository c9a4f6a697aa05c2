/**
 * Tells a leader which commits a follower's watches wait for. A leader of this version gets the watched ranges. An
 * older one can only be asked to announce all commits, so it is asked only while new entries may change watched keys.
 *
 * Invariant: if an entry that is not known to be committed may change a watched key, the last report has asked for it,
 * or `isUrgent` is true.
 */
import { feature } from "../../domain/Features.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { commandIn, definitionOf } from "../../store/Commands.ts"
import type { CommitInterest } from "../roles/Follower.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { WatchedRanges } from "./WatchedRanges.ts"
import type { Watches } from "./Watches.ts"

export class WatchedEntries implements CommitInterest {
  private readonly node: NodeState
  private readonly watches: Watches
  /** Null until the first report to a leader that takes ranges. */
  private ranges: WatchedRanges | null = null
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
    this.ranges = null
    this.last = 0 as LogIndex
    this.opened = 0
    this.hasAsked = false
    this.reported = 0 as LogIndex
  }

  appended(entries: ReadonlyArray<LogEntry>): void {
    const { node: { commit }, watches } = this
    if (watches.count === 0 || this.ranges !== null) return
    for (const entry of entries) {
      if (entry.index <= commit || entry.index <= this.last) continue
      const command = commandIn(entry.record)
      if (command === null || definitionOf(command).mayChange(command, watches.covers)) this.last = entry.index
    }
  }

  get isUrgent(): boolean {
    return this.ranges?.isUrgent ?? (!this.hasAsked && this.isWatchedAfter(this.node.commit))
  }

  report(features: number): ReturnType<CommitInterest["report"]> {
    if ((features & feature.level) !== 0) return { watched: (this.ranges ??= new WatchedRanges(this.watches)).report() }
    if (this.ranges !== null) this.reset()
    // It keeps asking if there was a watched entry since the last report.
    this.hasAsked = this.isWatchedAfter(this.reported)
    this.reported = this.node.commit
    return this.hasAsked && (features & feature.watches) !== 0 ? { watches: true } : {}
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
