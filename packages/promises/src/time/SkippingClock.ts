/** A `Clock` that runs with real time, and can skip ahead of it. */
import { type Clock, Duration, Effect } from "effect"

interface Sleeper {
  /** Monotonic milliseconds, with all skips. */
  readonly dueAt: number
  readonly resume: () => void
  stopTimer: () => void
}

const toNanos = (ms: number): bigint => BigInt(Math.round(ms * 1e6))

export class SkippingClock implements Clock.Clock {
  readonly currentTimeMillis: Effect.Effect<number> = Effect.sync(() => this.currentTimeMillisUnsafe())
  readonly currentTimeNanos: Effect.Effect<bigint> = Effect.sync(() => this.currentTimeNanosUnsafe())
  readonly monotonicTimeNanos: Effect.Effect<bigint> = Effect.sync(() => this.monotonicTimeNanosUnsafe())
  private readonly steady: Clock.Clock
  private readonly sleepers = new Set<Sleeper>()
  private skippedMs = 0
  private skippedNanos = 0n

  constructor(steady: Clock.Clock) {
    this.steady = steady
  }

  currentTimeMillisUnsafe(): number {
    return this.steady.currentTimeMillisUnsafe() + Math.round(this.skippedMs)
  }

  currentTimeNanosUnsafe(): bigint {
    return this.steady.currentTimeNanosUnsafe() + this.skippedNanos
  }

  monotonicTimeNanosUnsafe(): bigint {
    return this.steady.monotonicTimeNanosUnsafe() + this.skippedNanos
  }

  sleep(duration: Duration.Duration): Effect.Effect<void> {
    const ms = Duration.toMillis(duration)
    if (ms <= 0 || !Number.isFinite(ms)) return this.steady.sleep(duration)
    return Effect.callback<void>((resume) => {
      const sleeper: Sleeper = { dueAt: this.now() + ms, resume: () => resume(Effect.void), stopTimer: () => undefined }
      this.sleepers.add(sleeper)
      this.startTimer(sleeper, ms)
      return Effect.sync(() => void this.remove(sleeper))
    })
  }

  /** The same wall time, with sleeps and monotonic time that do not skip. */
  withSteadyDeadlines(): Clock.Clock {
    const { currentTimeMillis, currentTimeNanos, steady } = this
    return {
      currentTimeMillis,
      currentTimeMillisUnsafe: () => this.currentTimeMillisUnsafe(),
      currentTimeNanos,
      currentTimeNanosUnsafe: () => this.currentTimeNanosUnsafe(),
      monotonicTimeNanos: steady.monotonicTimeNanos,
      monotonicTimeNanosUnsafe: () => steady.monotonicTimeNanosUnsafe(),
      sleep: (duration) => steady.sleep(duration)
    }
  }

  /** Moves the time. `wakeDue` must follow. */
  skip(ms: number): void {
    this.skippedMs += ms
    this.skippedNanos += toNanos(ms)
  }

  /** Ends the sleeps that are over, the earliest first, and calls `settle` after each. The others get shorter. */
  wakeDue(settle: () => void): void {
    for (const sleeper of [...this.sleepers].sort((a, b) => a.dueAt - b.dueAt)) {
      const left = sleeper.dueAt - this.now()
      if (left <= 0) {
        this.wake(sleeper)
        settle()
      } else if (this.sleepers.has(sleeper)) this.startTimer(sleeper, left)
    }
  }

  private now(): number {
    return Number(this.monotonicTimeNanosUnsafe()) / 1e6
  }

  private startTimer(sleeper: Sleeper, ms: number): void {
    sleeper.stopTimer()
    const timer = Effect.runFork(this.steady.sleep(Duration.millis(ms)))
    timer.addObserver((exit) => {
      if (exit._tag === "Success") this.wake(sleeper)
    })
    sleeper.stopTimer = () => timer.interruptUnsafe()
  }

  private remove(sleeper: Sleeper): boolean {
    sleeper.stopTimer()
    return this.sleepers.delete(sleeper)
  }

  private wake(sleeper: Sleeper): void {
    if (this.remove(sleeper)) sleeper.resume()
  }
}
