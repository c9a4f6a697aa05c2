import { LimitExceeded } from "./Limits.ts"

const stepsPerCheck = 50_000

/** Ends a request that runs too long. Its time counts from the first check, so that short requests read no clock. */
export class TimeLimit {
  readonly ms: number
  private readonly monotonicMs: () => number
  private deadline: number | undefined
  private steps = 0

  constructor(ms: number, monotonicMs: () => number) {
    this.ms = ms
    this.monotonicMs = monotonicMs
  }

  restart(): void {
    this.deadline = undefined
    this.steps = 0
  }

  /** Counts small pieces of work, and checks the time now and then. */
  step(count: number = 1): void {
    if ((this.steps += count) >= stepsPerCheck) this.check()
  }

  check(): void {
    const now = this.monotonicMs()
    this.steps = 0
    this.deadline ??= now + this.ms
    if (now > this.deadline) throw new LimitExceeded(`The command ran longer than ${this.ms} ms`)
  }
}
