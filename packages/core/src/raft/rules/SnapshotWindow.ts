/**
 * How much of a snapshot may be unacknowledged (thesis §5.1). Other messages wait behind it on a shared link.
 *
 * Invariant: the window is its minimum, or at most what the follower has recently acknowledged in `windowMs`.
 */

/** The window of a follower without the feature `wideSnapshots`. */
export const minWindowBytes: number = 128 * 1024
export const maxWindowBytes: number = 2 * 1024 * 1024
const piecesPerWindow = 4
const windowMs = 50

export class SnapshotWindow {
  bytes: number = minWindowBytes
  private acknowledged = 0
  private since: number

  constructor(now: number) {
    this.since = now
  }

  get pieceBytes(): number {
    return this.bytes / piecesPerWindow
  }

  count(bytes: number): void {
    this.acknowledged += bytes
  }

  /** Called with every heartbeat. The window is a power of two. */
  adapt(now: number, mayWiden: boolean): void {
    const ms = now - this.since
    if (ms < 2 * windowMs) return
    const most = mayWiden ? Math.min(maxWindowBytes, this.acknowledged * windowMs / ms) : 0
    this.bytes = minWindowBytes
    while (2 * this.bytes <= most) this.bytes *= 2
    this.acknowledged = 0
    this.since = now
  }
}
