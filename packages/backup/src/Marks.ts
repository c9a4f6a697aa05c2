/**
 * The moments of a leader's state that the chain lacks. They let a restore find a time, even if the upload was late.
 */
import type { Clock } from "effect"
import type { Mark } from "./chain/Record.ts"
import { leastSetbackMs } from "./chain/Setbacks.ts"

/** The time by which people name a moment to restore. No deadline depends on it. */
export const readWallClock = (clock: Clock.Clock): number => Math.ceil(clock.currentTimeMillisUnsafe())

/** During a long outage of the bucket, every second mark is dropped whenever there are so many. */
const most = 4096

export class Marks {
  private waiting: Array<Mark> = []

  get latest(): Mark | undefined {
    return this.waiting.at(-1)
  }

  /** The oldest mark behind an entry. */
  findAfter(index: number): Mark | undefined {
    return this.waiting.find((mark) => mark.index > index)
  }

  add(mark: Mark): void {
    if (this.waiting.length >= most) this.waiting = this.waiting.filter((_, place) => place % 2 === 0)
    this.waiting.push(mark)
  }

  /** The marks after `moment`, up to an entry. Only the first may have a lower time than the one before it. */
  between(moment: Mark, index: number): ReadonlyArray<Mark> {
    const marks = this.waiting.filter((mark) => mark.index > moment.index && mark.index <= index)
    let at = (marks[0]?.at ?? 0) < moment.at - leastSetbackMs ? 0 : moment.at
    return marks.map((mark) => ({ ...mark, at: at = Math.max(at, mark.at) }))
  }

  /** The clock that made the marks was wrong by this much. */
  shift(ms: number): void {
    if (ms !== 0) this.waiting = this.waiting.map((mark) => ({ ...mark, at: Math.max(0, mark.at + ms) }))
  }

  dropUpTo(index: number): void {
    this.waiting = this.waiting.filter((mark) => mark.index > index)
  }
}
