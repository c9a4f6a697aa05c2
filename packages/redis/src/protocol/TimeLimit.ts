import { LimitExceeded } from "./Limits.ts"

const stepsPerCheck = 50_000
/** Reading the CPU time is a call to the system, so it is done only this often. */
const readEveryMs = 10

/** The limit of a request that keeps deleting, for the limit of any other one. */
export const totalTimeLimitMs = (timeLimitMs: number): number => 12 * timeLimitMs

/**
 * Ends a request that takes too much CPU time: `ms` since it last deleted something, or twelve times that in all. A
 * clean-up that is discarded would fail again each time, and so would any script in a throttled container if its
 * waiting counted. The time counts from shortly after the first check, so that short requests read no clock.
 */
export class TimeLimit {
  readonly ms: number
  private readonly monotonicMs: () => number
  private readonly cpuMs: () => number
  private steps = 0
  private nextReadAt: number | undefined
  /** The CPU times at which the two limits have begun. */
  private began: number | undefined
  private deletedAt: number | undefined

  constructor(ms: number, monotonicMs: () => number, cpuMs: () => number = monotonicMs) {
    this.ms = ms
    this.monotonicMs = monotonicMs
    this.cpuMs = cpuMs
  }

  restart(): void {
    this.nextReadAt = this.began = this.deletedAt = undefined
    this.steps = 0
  }

  noteDeletion(): void {
    this.deletedAt = undefined
  }

  /** Counts small pieces of work, and checks the time now and then. */
  step(count: number = 1): void {
    if ((this.steps += count) >= stepsPerCheck) this.check()
  }

  check(): void {
    const now = this.monotonicMs()
    this.steps = 0
    if (now < (this.nextReadAt ??= now + readEveryMs)) return
    this.nextReadAt = now + readEveryMs
    const cpu = this.cpuMs()
    const totalMs = totalTimeLimitMs(this.ms)
    if (cpu - (this.began ??= cpu) > totalMs) this.fail(totalMs, "twelve times redis.scriptTimeout")
    if (cpu - (this.deletedAt ??= cpu) > this.ms) this.fail(this.ms, "redis.scriptTimeout")
  }

  private fail(ms: number, limit: string): never {
    throw new LimitExceeded(`The command ran longer than ${ms} ms of CPU time (${limit})`)
  }
}
