/** Refuses misspelt options. One that was ignored could leave a port without its guard, or a replica alone. */
import { Effect, Predicate } from "effect"
import { InvalidRequest } from "./DistKvError.ts"
import { findUnknownName } from "./domain/calls/Capture.ts"

/** Fails for the first field of `given` that `known` does not have. `owner` is the call, or the option around it. */
export const refuseUnknownOptions = (
  owner: string,
  given: unknown,
  known: object
): Effect.Effect<void, InvalidRequest> =>
  Effect.suspend(() => {
    const names = Object.keys(known)
    const unknown = Predicate.isObject(given) ? findUnknownName(given, new Set(names)) : undefined
    return unknown === undefined
      ? Effect.void
      : Effect.fail(
        new InvalidRequest({
          message: `${owner} has no option ${JSON.stringify(unknown)}; it has: ${names.join(", ")}`
        })
      )
  })
