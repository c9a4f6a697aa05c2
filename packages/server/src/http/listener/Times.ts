/** Checks the time settings of a server. A timer with too long a delay would fire immediately. */
import { type DurationInput, InvalidRequest } from "@distkv/core"
import { maxTimerMs, millisOf } from "@distkv/core/internal"
import { Effect } from "effect"

/** Checks a duration and converts it to milliseconds. */
export const checkTime = (
  name: string,
  input: DurationInput,
  leastMs: number,
  mostMs: number
): Effect.Effect<number, InvalidRequest> => {
  const ms = millisOf(input)
  if (ms >= leastMs && ms <= mostMs) return Effect.succeed(ms)
  const bounds = mostMs === Infinity ? `at least ${leastMs} ms` : `between ${leastMs} ms and ${mostMs} ms`
  return Effect.fail(new InvalidRequest({ message: `${name} must be a duration, ${bounds}` }))
}

/** Checks that these settings are whole numbers of milliseconds, as Node requires. 0 stands for no limit. */
export const checkMillis = (
  settings: Readonly<Record<string, number | undefined>>
): Effect.Effect<void, InvalidRequest> => {
  for (const [name, ms = 0] of Object.entries(settings)) {
    if (!Number.isInteger(ms) || ms < 0 || ms > maxTimerMs) {
      const message = `${name} must be a whole number of milliseconds between 0 and ${maxTimerMs}, not ${ms}`
      return Effect.fail(new InvalidRequest({ message }))
    }
  }
  return Effect.void
}
