/** Thrown if a simulated run violates an invariant or does not finish. */
import type { Violation } from "./world/SimWorld.ts"

/** The error of a simulated run that violated an invariant or did not finish. */
export class SimulationFailed extends Error {
  override readonly name = "SimulationFailed"
  readonly violation: Violation
  /** The last events, one line each. */
  readonly timeline: string
  /** The command that repeats the run; null if only the test itself can repeat it. */
  readonly replay: string | null

  constructor(violation: Violation, timeline: string, replay: string | null) {
    super(
      `${violation.invariant} at ${violation.at.toFixed(3)} ms: ${violation.message}\n` +
        `${timeline}\n\n${violation.invariant} at ${violation.at.toFixed(3)} ms: ${violation.message}` +
        (replay === null ? "" : `\nreplay: ${replay}`)
    )
    this.violation = violation
    this.timeline = timeline
    this.replay = replay
  }
}
