/** The service that the twins call. */
import type { Callbacks } from "@distkv/client/internal"
import { type DistKv, findUnknownName } from "@distkv/core/internal/contract"
import { Effect, Stream } from "effect"
import { type Failure, invalid } from "../running/Failures.ts"

export type Service = DistKv["Service"]

/** The most frequent calls, with callbacks. A fiber for each would add up to half to the cost of a `get`. */
export interface Direct extends Callbacks {
  /** True if `get` returns the node's own bytes, which the caller must not get. */
  readonly sharesBytes?: boolean
}

/** For a call that has no options in the service, and so only `signal` here. */
export const withoutOptions =
  <A, R>(effect: Effect.Effect<A, Failure, R>) => (rest: object | undefined): Effect.Effect<A, Failure, R> => {
    const name = findUnknownName(rest, new Set())
    return name === undefined ? effect : Effect.fail(invalid(`unknown option ${JSON.stringify(name)}`))
  }

export const streamWithoutOptions =
  <A>(stream: Stream.Stream<A, Failure>) => (rest: object | undefined): Stream.Stream<A, Failure> =>
    Stream.unwrap(withoutOptions(Effect.succeed(stream))(rest))
