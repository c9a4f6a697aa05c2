/**
 * How much of a snapshot may be unacknowledged. Other messages wait behind it on a shared link, so the window is what
 * the follower acknowledged in half of the last heartbeat interval. On a slow link it stays at its minimum.
 */

/** The window of a follower without the feature `wideSnapshots`. */
export const minWindowBytes: number = 128 * 1024
export const maxWindowBytes: number = 2 * 1024 * 1024
const piecesPerWindow = 4

export class SnapshotWindow {
  bytes: number = minWindowBytes
  private acknowledged = 0

  get pieceBytes(): number {
    return this.bytes / piecesPerWindow
  }

  count(bytes: number): void {
    this.acknowledged += bytes
  }

  /** Called with every heartbeat. The window is a power of two. */
  adapt(mayWiden: boolean): void {
    const most = mayWiden ? Math.min(maxWindowBytes, this.acknowledged / 2) : 0
    this.bytes = minWindowBytes
    while (2 * this.bytes <= most) this.bytes *= 2
    this.acknowledged = 0
  }
}
