/** Counts and times requests, in plain numbers because it runs for every request. */
import { Durations } from "@distkv/core/internal"

/** The requests of one server. Outcomes are `ok`, `aborted` or the tag of an error, so their number is bounded. */
export class RequestMetrics {
  readonly outcomes = new Map<string, Map<string, number>>()
  readonly durations = new Map<string, Durations>()
  inFlight = 0
  connectionsDropped = 0

  /** Starts a request. Returns the time to pass to `end`, in milliseconds of the monotonic clock. */
  begin(): number {
    this.inFlight++
    return performance.now()
  }

  /** Counts a request under its route's `operation`, unless that is null. */
  end(operation: string | null, outcome: string, startedMs: number): void {
    this.inFlight--
    if (operation === null) return
    let byOutcome = this.outcomes.get(operation)
    if (byOutcome === undefined) this.outcomes.set(operation, byOutcome = new Map())
    byOutcome.set(outcome, (byOutcome.get(outcome) ?? 0) + 1)
    let durations = this.durations.get(operation)
    if (durations === undefined) this.durations.set(operation, durations = new Durations())
    durations.add((performance.now() - startedMs) / 1000)
  }
}
