/**
 * Finds the `modify` calls of a key that have waited too long to be served. Under overload, and after an outage, the
 * first call would otherwise always be at its deadline, and no write would get the time to succeed (decision 0045).
 */
import type { ModifyCall } from "./ModifyCall.ts"

/** However fast the last attempts were, the next one may take this long. */
const leastNeededMs = 50
/** Shedding gains the time for this many attempts, since it also discards the work that the next call has begun. */
const attemptsGained = 6

export class ModifyShedding {
  private lastMs = 0
  /** The shorter of the last two attempts, so that one that has waited for an election does not count. */
  private attemptMs = 0

  noteAttempt(ms: number): void {
    this.attemptMs = Math.min(this.lastMs, ms)
    this.lastMs = ms
  }

  /** True if `first` will hardly succeed, and holds up a call that can. So calls with one deadline are never shed. */
  isNeeded(first: ModifyCall, last: ModifyCall, now: number): boolean {
    const neededMs = Math.min(leastNeededMs + 1.5 * this.attemptMs, first.timeout / 4)
    return first.deadline - now < neededMs && last.deadline > first.deadline && !this.sheds(last, now)
  }

  sheds({ deadline, timeout }: ModifyCall, now: number): boolean {
    return deadline - now < Math.min(2 * leastNeededMs + attemptsGained * this.attemptMs, timeout / 2)
  }
}
