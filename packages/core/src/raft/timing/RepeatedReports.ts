/** Leaves out a follower's regular reports while they would tell its leader nothing new. */
import type { PeerMessageOf } from "../../domain/PeerMessage.ts"

/** News is sent this many times, because a report has no answer and may be lost. */
const copies = 2
/** After that, one of this many reports is sent. */
const oneOf = 10
/** Free space is news once it has changed by this share. On a shared disk, it always changes a little. */
const roomShare = 0.01
/** The wall clock is news once it has jumped by this much. */
const jumpMs = 100

export class RepeatedReports {
  private text = ""
  private room = 0
  /** The wall clock less the monotonic one. */
  private offset = 0
  private repeats = 0

  /** Call it with each report, also with those that are sent in any case. */
  isNeeded(report: PeerMessageOf<"LinkReport">, now: number): boolean {
    const room = report.space?.room ?? 0
    // The leader counts the time on by itself, so a later reading of the clock is no news.
    const upgradeWallMs = report.upgradeWallMs === undefined ? undefined : 0
    const text = JSON.stringify({ ...report, upgradeWallMs, wallMs: 0, space: { ...report.space, room: 0 } })
    const offset = report.wallMs === undefined ? 0 : report.wallMs - now
    const hasJumped = Math.abs(offset - this.offset) > jumpMs
    if (text !== this.text || hasJumped || Math.abs(room - this.room) > roomShare * this.room) {
      this.text = text
      this.room = room
      this.offset = offset
      this.repeats = 0
    } else this.repeats++
    return this.repeats < copies || this.repeats % oneOf === 0
  }
}
