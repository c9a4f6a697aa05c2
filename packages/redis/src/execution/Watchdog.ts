/**
 * Notices a thread of the commands that has stopped answering. A script limits its own time, and shows that it does by
 * signs of life. Any other silence is measured by the process's CPU time, so that throttling is not taken for a defect.
 */
import { Effect } from "effect"
import { totalTimeLimitMs } from "../protocol/TimeLimit.ts"
import { makeProcessClock } from "./CpuClock.ts"

const checkMs = 10_000
const leastSilenceMs = 60_000
/** A check counts at least this much, so that a thread which hangs without using the CPU is found too. */
const leastCheckMs = checkMs / 20

export class Watchdog {
  /** Storing or applying the changes of a script may take as long as the script did. */
  readonly #limitMs: number
  readonly #cpuMs: () => number
  /** Undefined until the first check, whose time may lie before the call. */
  #silentMs: number | undefined

  constructor(timeLimitMs: number, cpuMs: () => number = makeProcessClock()) {
    this.#limitMs = Math.max(totalTimeLimitMs(timeLimitMs), leastSilenceMs)
    this.#cpuMs = cpuMs
  }

  /** The thread has answered, has given a sign of life, or has got a call while it was idle. */
  restart(): void {
    this.#silentMs = undefined
  }

  /** Calls `stop` with the reason whenever the thread has been busy and silent for too long. */
  watch(isBusy: () => boolean, stop: (reason: string) => void): Effect.Effect<never> {
    let checkedAt = 0
    const check = Effect.sync(() => {
      const now = this.#cpuMs()
      const usedMs = Math.max(Math.min(now - checkedAt, checkMs), leastCheckMs)
      checkedAt = now
      if (!isBusy()) return
      this.#silentMs = this.#silentMs === undefined ? 0 : this.#silentMs + usedMs
      if (this.#silentMs >= this.#limitMs) stop(`it has not answered for ${Math.round(this.#limitMs / 1000)} s`)
    })
    return Effect.forever(Effect.delay(check, checkMs))
  }
}
