/** Times in milliseconds. */
import { Duration, Option } from "effect"

/** The longest time that a timer of the platform waits; one that is set to more fires at once. */
export const maxTimerMs: number = 2 ** 31 - 1

/** The monotonic time in milliseconds. Use it for deadlines: the wall clock may jump. */
export const monotonicMs = (clock: { monotonicTimeNanosUnsafe(): bigint }): number =>
  Number(clock.monotonicTimeNanosUnsafe()) / 1e6

/**
 * A duration: `"500ms"`, `"30s"`, `"5m"`, `"1.5h"` or `"7d"` as on the command line, a number of milliseconds, or any
 * other `Duration.Input`.
 */
export type DurationInput =
  | Duration.Input
  // The intersection keeps this type assignable to `Duration.Input`, for programs that read our options.
  | `${number}${"ms" | "s" | "m" | "h" | "d"}` & Duration.DurationObject

const longUnits: Readonly<Record<string, Duration.Unit>> = {
  ms: "millis",
  s: "seconds",
  m: "minutes",
  h: "hours",
  d: "days"
}

/** Reads `300ms`, `1.5s`, `2m`, `1h` or `7d`. Returns undefined for any other text. */
export const parseShortDuration = (text: string): Duration.Duration | undefined => {
  const short = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)$/.exec(text)
  return short === null ? undefined : Duration.fromInputUnsafe(`${short[1] as `${number}`} ${longUnits[short[2]!]!}`)
}

const fields = ["weeks", "days", "hours", "minutes", "seconds", "milliseconds", "microseconds", "nanoseconds"]

/** Effect reads `NaN` as zero, and also any object without its fields, such as a `Date`. */
const isFalseZero = (input: unknown): boolean =>
  Array.isArray(input)
    ? input.some(Number.isNaN)
    : typeof input === "object" && input !== null
    ? !Duration.isDuration(input) && !fields.some((field) => field in input)
    : Number.isNaN(input)

/** Returns undefined for anything that is not a duration. */
export const parseDuration = (input: DurationInput): Duration.Duration | undefined => {
  if (isFalseZero(input)) return undefined
  const short = typeof input === "string" ? parseShortDuration(input) : undefined
  return short ?? Option.getOrUndefined(Duration.fromInput(input))
}

/** A duration in milliseconds; `NaN` for anything that is not a duration. */
export const millisOf = (input: DurationInput): number => {
  if (typeof input === "number") return input
  const duration = parseDuration(input)
  return duration === undefined ? Number.NaN : Duration.toMillis(duration)
}

/** The deadline of a call that has no `timeout`. */
export const defaultTimeoutMs = 5000
