/** Notices a thread of the commands that has stopped answering. */
import { Effect } from "effect"

/** The engine limits scripts and patterns itself. A thread that is silent for this many checks has a defect. */
const checkMs = 10_000
const maxSilentChecks = 6

export class Watchdog {
  #silentChecks = 0

  /** The thread has answered, or has got a call while it was idle. */
  restart(): void {
    this.#silentChecks = 0
  }

  /** Calls `stop` with the reason whenever the thread has been busy and silent for too long. */
  watch(isBusy: () => boolean, stop: (reason: string) => void): Effect.Effect<never> {
    const check = Effect.sync(() => {
      if (isBusy() && ++this.#silentChecks > maxSilentChecks) stop("it has not answered for a minute")
    })
    return Effect.forever(Effect.delay(check, checkMs))
  }
}
