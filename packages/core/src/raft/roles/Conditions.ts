/** Lets other fibers wait for a state of the node without a timer, which would wake an idle process. */
import { Effect } from "effect"

interface Waiter {
  readonly holds: () => boolean
  readonly resume: (done: Effect.Effect<void>) => void
  isOver: boolean
}

export class Conditions {
  /** It is replaced and never changed, because a fiber that is resumed may add and remove waiters. */
  private waiters: ReadonlyArray<Waiter> = []

  /** Waits until the condition holds, now or between two turns. It must be cheap, because each turn checks it. */
  until(holds: () => boolean): Effect.Effect<void> {
    return Effect.callback((resume) => {
      if (holds()) return resume(Effect.void)
      const waiter: Waiter = { holds, resume, isOver: false }
      this.waiters = [...this.waiters, waiter]
      return Effect.sync(() => this.remove(waiter))
    })
  }

  /** Resumes the fibers whose conditions hold. */
  check(): void {
    const { waiters } = this
    for (let i = 0; i < waiters.length; i++) {
      const waiter = waiters[i]!
      if (waiter.isOver || !waiter.holds()) continue
      this.remove(waiter)
      waiter.resume(Effect.void)
    }
  }

  private remove(waiter: Waiter): void {
    waiter.isOver = true
    this.waiters = this.waiters.filter((other) => other !== waiter)
  }
}
