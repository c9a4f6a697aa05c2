/** The shape of the rate limiter's algorithms: pure functions from a key's state to an answer. */
import type { RateLimiter } from "effect/persistence"
import type { Expiring } from "../Expiring.ts"

type Store = RateLimiter.RateLimiterStore["Service"]

export type OptionsOf<Operation extends keyof Store> = Parameters<Store[Operation]>[0]

/** `state` is undefined for a new or expired key. Without `next`, nothing is written. */
export type Step<Options, State, Answer> = (
  options: Options,
  state: Expiring<State> | undefined,
  now: number
) => { readonly answer: Answer; readonly next?: Expiring<State> }

/** The length of `count` intervals. An infinite limit or window makes one factor infinite, and the other may be 0. */
export const lengthOf = (count: number, intervalMs: number): number =>
  count === 0 || intervalMs === 0 ? 0 : count * intervalMs
