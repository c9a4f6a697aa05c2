/** The fixed window. Its state is the number of tokens taken, and expires when the window ends. */
import { Duration } from "effect"
import { lengthOf, type OptionsOf, type Step } from "./Step.ts"

export const fixedWindow: Step<OptionsOf<"fixedWindow">, number, readonly [count: number, ttl: number]> = (
  { limit, refillRate, tokens },
  window,
  now
) => {
  const count = (window?.value ?? 0) + tokens
  const end = window?.expires ?? now
  if (tokens === 0 || count > (limit ?? Infinity)) return { answer: [count, end - now] }
  // A limited window gets its whole length when it opens. An unlimited one grows with each token.
  const keepsEnd = window !== undefined || tokens < 0
  const intervals = limit === undefined ? tokens : keepsEnd ? 0 : limit
  const expires = end + lengthOf(intervals, Duration.toMillis(refillRate))
  return { answer: [count, expires - now], next: { expires, value: count } }
}
