/** Times in milliseconds. */
import { Duration, Option } from "effect"

/** The longest time that a timer of the platform waits; one that is set to more fires at once. */
export const maxTimerMs: number = 2 ** 31 - 1

/** The monotonic time in milliseconds. Use it for deadlines: the wall clock may jump. */
export const monotonicMs = (clock: { monotonicTimeNanosUnsafe(): bigint }): number =>
  Number(clock.monotonicTimeNanosUnsafe()) / 1e6

/** A duration in milliseconds; not a number for anything that is none, `NaN` included, which Effect takes for zero. */
export const millisOf = (input: Duration.Input): number =>
  Number.isNaN(input) ? Number.NaN : Option.match(Duration.fromInput(input), {
    onNone: () => Number.NaN,
    onSome: Duration.toMillis
  })

/** The deadline of a call that has no `timeout`. */
export const defaultTimeoutMs = 5000
