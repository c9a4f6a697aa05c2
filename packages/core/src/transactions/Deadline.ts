/** The time of one transaction, in milliseconds on the monotonic clock. */
import type { Clock } from "effect"
import { monotonicMs } from "../domain/Milliseconds.ts"

export class Deadline {
  readonly totalMs: number
  private readonly clock: Clock.Clock
  private readonly began: number

  constructor(clock: Clock.Clock, totalMs: number) {
    this.clock = clock
    this.totalMs = totalMs
    this.began = this.now()
  }

  now(): number {
    return monotonicMs(this.clock)
  }

  left(): number {
    return this.totalMs - (this.now() - this.began)
  }

  /** The `timeout` for a call of the store. */
  timeout(): number {
    return Math.max(1, Math.ceil(this.left()))
  }
}
