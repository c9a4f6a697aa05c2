/**
 * How much of a snapshot may be unacknowledged (thesis §5.1). Other messages wait behind it on a shared link, so the
 * window follows the delay that it causes: the part of a round trip above the least one. Distance is no such delay.
 *
 * One prompt piece widens the window, and only a whole period of late ones narrows it. A queue delays every piece,
 * while a busy process delays only some.
 *
 * Invariant: the window grows only after a piece that was delayed by less than `queueMs`, and at most doubles in a
 * round trip.
 */

export const minWindowBytes: number = 128 * 1024
export const maxWindowBytes: number = 2 * 1024 * 1024
const piecesPerWindow = 4
/** The delay that a snapshot may cause. */
const queueMs = 50
const periodMs = 500

interface SentPiece {
  readonly end: number
  readonly at: number
  readonly windowBytes: number
  /** The window that its delay tells of. A wider one counts only once it is filled, or a round trip old. */
  readonly triedBytes: number
}

interface Period {
  readonly since: number
  readonly roundTrips: Array<number>
  /** The widest window that one of its pieces has justified. */
  widest: number
  /** True if all its pieces were sent with the narrowest window. */
  isNarrow: boolean
}

const beginPeriod = (since: number): Period => ({
  since,
  roundTrips: [],
  widest: minWindowBytes,
  isNarrow: true
})

export class SnapshotWindow {
  bytes: number = minWindowBytes
  /** The least median round trip of a period, so that one lucky piece sets no standard. Null before the first piece. */
  private leastMs: number | null = null
  private quickestMs = Number.POSITIVE_INFINITY
  private readonly underWay: Array<SentPiece> = []
  private lastAcknowledged: SentPiece | null = null
  private period: Period

  constructor(now: number) {
    this.period = beginPeriod(now)
  }

  /** It changes only in steps, since pieces of mixed sizes leave gaps in the window that look like a faster link. */
  get pieceBytes(): number {
    return Math.floor(this.bytes / minWindowBytes) * minWindowBytes / piecesPerWindow
  }

  /** The usual round trip; 0 if it is not known. Losses lengthen the median, so the quickest piece bounds it. */
  estimateRoundTrip(lostMs: number): number {
    const { leastMs, quickestMs } = this
    return leastMs !== null && quickestMs < lostMs ? Math.min(leastMs, piecesPerWindow * quickestMs) : 0
  }

  /** A piece up to `end` was sent. A repeated one keeps its first time, since the answer may be to either copy. */
  sent(end: number, now: number): void {
    const { bytes, lastAcknowledged: last, underWay } = this
    if (end <= (underWay.at(-1)?.end ?? 0)) return
    const triedBytes = last === null ? bytes : Math.min(bytes, Math.max(end - last.end, last.windowBytes))
    underWay.push({ end, at: now, windowBytes: bytes, triedBytes })
  }

  /** The follower has stored all bytes before `offset`. */
  acknowledged(offset: number, now: number): void {
    while (this.underWay.length > 0 && this.underWay[0]!.end <= offset) {
      this.lastAcknowledged = this.underWay.shift()!
      this.measure(this.lastAcknowledged, now)
    }
    const { period } = this
    if (now - period.since < periodMs || period.roundTrips.length < piecesPerWindow) return
    const medianMs = period.roundTrips.sort((a, b) => a - b)[period.roundTrips.length >> 1]!
    // A delay that remains with the narrowest window has another cause, such as a new route or a busy node.
    if (period.isNarrow || medianMs < this.leastMs!) this.leastMs = medianMs
    this.bytes = period.widest
    this.period = beginPeriod(now)
  }

  private measure({ at, triedBytes, windowBytes }: SentPiece, now: number): void {
    const { period } = this
    const ms = now - at
    this.leastMs ??= ms
    this.quickestMs = Math.min(this.quickestMs, ms)
    const justified = Math.min(maxWindowBytes, Math.floor(triedBytes * Math.min(2, (this.leastMs + queueMs) / ms)))
    period.roundTrips.push(ms)
    period.isNarrow &&= windowBytes === minWindowBytes
    period.widest = Math.max(period.widest, justified)
    if (justified > triedBytes) this.bytes = Math.max(this.bytes, justified)
  }
}
