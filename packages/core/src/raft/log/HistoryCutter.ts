/**
 * Cuts the history of the keys if it has outgrown its limits, or the disks need its space.
 *
 * The last minute is kept beyond the limits. A node knows the age of revisions only since its start, so a younger
 * leader goes by a note. A wrong wall clock can then shorten that minute, but never cuts below the limits.
 */
import type { Revision } from "../../domain/Position.ts"
import { exceeds, historyToCut } from "../../store/keys/HistoryLimits.ts"
import { readNote } from "../notes/Notes.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { ClusterSpace } from "../space/ClusterSpace.ts"
import type { LeaderLog } from "./LeaderLog.ts"

export class HistoryCutter {
  private readonly node: NodeState
  private readonly log: LeaderLog
  private readonly space: ClusterSpace
  /** The entry that last cut the history. The next cut waits until this one is applied. */
  private cutIndex = 0

  constructor(node: NodeState, log: LeaderLog, space: ClusterSpace) {
    this.node = node
    this.log = log
    this.space = space
  }

  /** Called with every heartbeat. */
  cut(): void {
    const { machine, now, parts, recent } = this.node
    if (!this.log.isSettled || machine.applied < this.cutIndex) return
    const { bytes, ms } = parts.historyFloor
    const old = ms === 0 ? machine.revision : recent.at(now - ms) ?? this.findOldByNote()
    const most = this.space.historyBytes
    const findCut = (limit: number): number => {
      const limits = { ...parts.limits, historyBytes: Math.min(parts.limits.historyBytes, limit) }
      return historyToCut(machine.counters, limits, machine.historyBytesAfter, old, Math.min(bytes, limit)) ?? 0
    }
    let revision = findCut(most)
    if (revision === machine.revision && findCut(Infinity) < revision && this.space.spareNewest()) revision--
    if (revision <= machine.counters.compactRevision) return
    this.cutIndex = this.log.add({ _tag: "CutHistory", revision: revision as Revision })
  }

  /** A revision that is older than the last minute. It notes the present one whenever it has used the note up. */
  private findOldByNote(): Revision {
    const { machine: { counters, leases }, parts: { historyFloor, limits, wallClock } } = this.node
    const { compactRevision, historyBytes, historyCutBytes, revision } = counters
    const isOverLimits = exceeds(revision - compactRevision, limits.historyRevisions) ||
      exceeds(historyBytes - historyCutBytes, limits.historyBytes)
    if (!isOverLimits) return compactRevision
    const now = wallClock()
    const [noted, at] = readNote(leases, "history") ?? [0, Infinity]
    if (Math.abs(now - at) < historyFloor.ms) return compactRevision
    this.log.notes.write("history", [revision, now])
    return at < now ? noted as Revision : compactRevision
  }
}
