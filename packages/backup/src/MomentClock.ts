/**
 * The time that moments get: this machine's wall clock, or the bucket's if the two disagree. Between two calls of
 * `align`, it does not follow a jump of the wall clock.
 *
 * Invariant (I155): one machine's wrong clock neither changes what a time restores, nor prunes a kept moment.
 */
import { type Bucket, type BucketFailed, monotonicMs } from "@distkv/core/internal/backup"
import { type Clock, Effect } from "effect"
import { readWallClock } from "./Marks.ts"

/** Clocks that differ by less agree, since a bucket may tell only whole seconds. */
const toleranceMs = 2000
const jumpMs = 1000
const alignEveryMs = 600_000

export class MomentClock {
  private readonly clock: Clock.Clock
  /** What is added to the wall clock. */
  private correction = 0
  /** The wall clock minus the monotonic one, at the last reading. */
  private offset: number
  private alignAt = Number.NEGATIVE_INFINITY
  private isWrong = false

  constructor(clock: Clock.Clock) {
    this.clock = clock
    this.offset = readWallClock(clock) - monotonicMs(clock)
  }

  now(): number {
    const wall = readWallClock(this.clock)
    const jump = wall - monotonicMs(this.clock) - this.offset
    this.offset += jump
    if (Math.abs(jump) > jumpMs) {
      this.correction -= Math.round(jump)
      this.alignAt = Number.NEGATIVE_INFINITY
    }
    return Math.max(0, wall + this.correction)
  }

  /** Asks the bucket for its time if that is due. Returns by how much `now` has changed. */
  readonly align = Effect.fnUntraced({ self: this }, function*(
    this: MomentClock,
    bucket: Bucket
  ): Effect.fn.Return<number, BucketFailed> {
    const { clock } = this
    const sentAt = this.now()
    if (monotonicMs(clock) < this.alignAt) return 0
    const told = yield* bucket.now()
    const [own, before] = [this.now(), this.correction]
    const tookMs = Math.max(0, own - sentAt)
    const findError = (at: number): number => told === null ? 0 : at - Math.min(Math.max(at, told), told + tookMs)
    const wallError = findError(own - before)
    // A slow answer tells the time only roughly.
    const isExact = tookMs < toleranceMs
    const isWrong = Math.abs(wallError) > toleranceMs
    this.correction = isExact && !isWrong ? 0 : before - Math.round(findError(own))
    this.alignAt = monotonicMs(clock) + (isExact ? alignEveryMs : 5 * tookMs)
    if (isWrong && !this.isWrong) {
      yield* Effect.logWarning(
        `this machine's clock is ${Math.round(Math.abs(wallError) / 1000)} s ${
          wallError > 0 ? "ahead of" : "behind"
        } ` +
          `that of ${bucket.url}, so the backup goes by the bucket's: set the clock that is wrong`
      )
    }
    this.isWrong = isWrong
    return this.correction - before
  })
}

/** The time for one moment. */
export const readMomentTime = (clock: Clock.Clock, bucket: Bucket): Effect.Effect<number, BucketFailed> =>
  Effect.suspend(() => {
    const moments = new MomentClock(clock)
    return Effect.map(moments.align(bucket), () => moments.now())
  })
