/**
 * The moments of a leader's state that the chain lacks. They let a restore find a time, even if the upload was late.
 */
import type { Clock } from "effect"
import type { Mark } from "./chain/Record.ts"

/** The time by which people name a moment to restore. No deadline depends on it. */
export const readWallClock = (clock: Clock.Clock): number => Math.ceil(clock.currentTimeMillisUnsafe())

/** During a long outage of the bucket, every second mark is dropped whenever there are so many. */
const most = 4096

export class Marks {
  private waiting: Array<Mark> = []

  get oldest(): Mark | undefined {
    return this.waiting[0]
  }

  get latest(): Mark | undefined {
    return this.waiting.at(-1)
  }

  add(mark: Mark): void {
    if (this.waiting.length >= most) this.waiting = this.waiting.filter((_, place) => place % 2 === 0)
    this.waiting.push(mark)
  }

  /** The marks after `moment`, up to an entry. A clock that was set back does not let their times fall. */
  between(moment: Mark, index: number): ReadonlyArray<Mark> {
    let { at } = moment
    return this.waiting.filter((mark) => mark.index > moment.index && mark.index <= index)
      .map((mark) => ({ ...mark, at: at = Math.max(at, mark.at) }))
  }

  dropUpTo(index: number): void {
    this.waiting = this.waiting.filter((mark) => mark.index > index)
  }
}
