/** Points at which a simulated node may lose power: directly before or after operations that must be atomic. */

export const crashPoints = [
  "log write issued",
  "log write done",
  "log write told",
  "checkpoint issued",
  "checkpoint done",
  "snapshot issued",
  "snapshot done",
  "install issued",
  "install done",
  "term or vote written",
  "entries appended",
  "entry applied",
  "commit advanced",
  "elected",
  "configuration appended",
  "AppendRequest sent",
  "AppendReply sent",
  "VoteRequest sent",
  "VoteReply sent",
  "ForwardReply sent",
  "ReadIndexReply sent",
  "TimeoutNow sent"
] as const

/** Points that only some nodes reach, with their own fault class. */
export const rareCrashPoints = [
  "truncation issued",
  "truncation done",
  "compaction issued",
  "compaction done",
  "identity issued",
  "identity done",
  "SnapshotPiece sent",
  "SnapshotReply sent"
] as const

export type CrashPoint = (typeof crashPoints)[number] | (typeof rareCrashPoints)[number]

/**
 * Points that few nodes reach, and only a few times per run. A trap on a single node would almost never be triggered.
 */
export const rarelyReached: ReadonlySet<CrashPoint> = new Set<CrashPoint>([
  "snapshot issued",
  "snapshot done",
  "install issued",
  "install done",
  ...rareCrashPoints
])

/** Triggers an action when a point is reached for the nth time. */
export class CrashTrap {
  private point: CrashPoint | null = null
  private left = 0
  private trigger: () => void = () => {}

  arm(point: CrashPoint, times: number, trigger: () => void): void {
    this.point = point
    this.left = times
    this.trigger = trigger
  }

  disarm(): void {
    this.point = null
  }

  /** Reports that the node has reached a point. True if that triggered the trap. */
  pass(point: CrashPoint): boolean {
    if (this.point !== point || --this.left > 0) return false
    this.point = null
    this.trigger()
    return true
  }
}
