/**
 * Decides whether a leader may skip a heartbeat. It beats every third of the election timeout while all is well, and
 * at the short interval `heartbeat` while something waits for its regular checks.
 *
 * Invariant: a follower that has not answered the last heartbeat gets the next one after the short interval. So lost
 * packets cause hardly more elections than they would if no heartbeat were skipped.
 */
import type { LogIndex } from "../../domain/Position.ts"
import type { Replication } from "../log/Replication.ts"
import type { NodeState } from "../roles/NodeState.ts"

/** In election timeouts: for how long after an election or a change of members no heartbeat is skipped. */
const settlingTime = 3
/** In election timeouts: a follower that was silent for longer is down, and has not merely lost a packet. */
const downAfter = 3
/** With more new entries, the history and the disks need their checks. */
const quietBytes = 64 * 1024

export class BeatPace {
  private readonly node: NodeState
  private readonly replication: Replication
  private urgentIndex = -1
  private settledAt = 0
  /** The round, the end of the log and its size at the last heartbeat. */
  private round = 0
  private last = 0 as LogIndex
  private logBytes = 0

  constructor(node: NodeState, replication: Replication) {
    this.node = node
    this.replication = replication
  }

  /** Called with every heartbeat, once its round has begun. */
  beat(): void {
    const { log, now, parts } = this.node
    const { recipients: { urgentIndex }, round } = this.replication
    if (urgentIndex !== this.urgentIndex) this.settledAt = now + settlingTime * parts.electionTimeout
    this.urgentIndex = urgentIndex
    this.round = round
    this.last = log.last
    this.logBytes = log.totalBytes
  }

  /** It may be called between turns. */
  maySkip(now: number): boolean {
    const { closing, diskSpace, log, memberships, parts, replica, writes } = this.node
    const { progress, recipients } = this.replication
    if (now < this.settledAt || recipients.urgentIndex !== this.urgentIndex || memberships.isChanging) return false
    if (closing || replica?.isLeaving === true || diskSpace.isFull || writes.parkedCount > 0) return false
    // A follower whose link has closed knows no leader until the next heartbeat.
    if (this.node.earlyElection.hasLostLink(now)) return false
    if (log.totalBytes - this.logBytes > quietBytes) return false
    for (const { contactAt, match, round, watched } of progress.values()) {
      if (now - contactAt >= downAfter * parts.electionTimeout) continue
      // Until a follower has reported its ranges, its watches and reads may wait for a heartbeat.
      if (round < this.round || match < this.last || watched === null) return false
    }
    return true
  }
}
