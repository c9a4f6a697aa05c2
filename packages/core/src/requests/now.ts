/** The time by which the deadlines of calls are measured. */
import { Clock, Effect } from "effect"
import { monotonicMs } from "../domain/Milliseconds.ts"

/** Milliseconds on the monotonic clock. */
export const now: Effect.Effect<number> = Clock.clockWith((clock) => Effect.succeed(monotonicMs(clock)))
