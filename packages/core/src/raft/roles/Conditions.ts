/** Lets other fibers wait for a state of the node without a timer, which would wake an idle process. */
import { Effect } from "effect"

export class Conditions {
  private readonly waiting = new Map<(done: Effect.Effect<void>) => void, () => boolean>()

  /** Waits until the condition holds, now or between two turns. It must be cheap, because each turn checks it. */
  until(holds: () => boolean): Effect.Effect<void> {
    return Effect.callback((resume) => {
      if (holds()) return resume(Effect.void)
      this.waiting.set(resume, holds)
      return Effect.sync(() => this.waiting.delete(resume))
    })
  }

  /** Resumes the fibers whose conditions hold. */
  check(): void {
    if (this.waiting.size === 0) return
    for (const [resume, holds] of this.waiting) {
      if (!holds()) continue
      this.waiting.delete(resume)
      resume(Effect.void)
    }
  }
}
