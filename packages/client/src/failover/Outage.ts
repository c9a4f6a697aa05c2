/** Logs that the watches of a client cannot connect. They never give up, so they would be silent otherwise. */
import { Effect } from "effect"
import type { Failure } from "../calls/Link.ts"

const firstReportMs = 10_000
const repeatMs = 60_000

/** All watches of a client share it, so that thousands of them write one line. */
export class Outage {
  #reportedAt: number | null = null

  get isReported(): boolean {
    return this.#reportedAt !== null
  }

  /** A watch has been without a connection for `downMs`. */
  report(now: number, downMs: number, failure: Failure): Effect.Effect<void> {
    if (downMs < firstReportMs || (this.#reportedAt !== null && now - this.#reportedAt < repeatMs)) return Effect.void
    this.#reportedAt = now
    return Effect.logWarning(
      `a watch has had no connection for ${Math.round(downMs / 1000)} s, and keeps trying: ${failure.message}`
    )
  }

  end(): Effect.Effect<void> {
    this.#reportedAt = null
    return Effect.logWarning("a watch is connected again")
  }
}
