/** A binary heap of timers, ordered by time and then by the order in which they were set. */
import { Heap } from "@distkv/core/internal/simulator"

export interface Timer {
  readonly at: number
  readonly sequence: number
  /** Undefined once cancelled. */
  fire: (() => void) | undefined
}

const isBefore = (a: Timer, b: Timer): boolean => a.at < b.at || (a.at === b.at && a.sequence < b.sequence)

export class TimerHeap {
  private readonly timers = new Heap(isBefore)
  private sequence = 0

  /** The earliest timer, cancelled ones included. */
  get top(): Timer | undefined {
    return this.timers.first
  }

  push(at: number, fire: () => void): Timer {
    const timer: Timer = { at, sequence: this.sequence++, fire }
    this.timers.add(timer)
    return timer
  }

  pop(): Timer | undefined {
    const { top } = this
    this.timers.removeAt(0)
    return top
  }
}
