/**
 * A node leaves a large value out of `CompareFailed`, and it then looks empty. The client reads it, so that a loop that
 * goes on from `current` does not overwrite the data.
 */
import { answered, CompareFailed, type Entry, monotonicMs } from "@distkv/core/internal/contract"
import { Clock, Context, Effect, identity } from "effect"
import type { Call } from "../calls/Call.ts"
import type { Failure } from "../calls/Link.ts"
import type { Remote } from "./Remote.ts"

type Incomplete = CompareFailed & { readonly current: Entry }

const isGuarded = (call: Call): boolean =>
  (call.name === "set" || call.name === "delete") && call.options?.ifRevision !== undefined

const isIncomplete = (failure: Failure | null): failure is Incomplete =>
  failure?._tag === "CompareFailed" && failure.current?.value.length === 0

/** Returns the error with its value, or the reason why the value cannot be read. */
const complete = (remote: Remote, failure: Incomplete, leftMs: () => number): Effect.Effect<Failure> => {
  const { current, revision } = failure
  const read = (options?: { readonly atRevision: number }) =>
    remote.call({ name: "get", args: [current.key], options }, leftMs(), identity)
  const fill = ({ value }: Entry): Failure =>
    answered(() => new CompareFailed({ current: { ...current, value }, revision }))
  // The history may be gone. The entry has changed since, so no guarded write can build on its empty value.
  const readPast = () => Effect.match(read({ atRevision: revision }), { onSuccess: fill, onFailure: () => failure })
  return Effect.matchEffect(read(), {
    onSuccess: (entry) => entry.modRevision === current.modRevision ? Effect.succeed(fill(entry)) : readPast(),
    onFailure: (error) => error._tag === "KeyNotFound" ? readPast() : Effect.succeed(error)
  })
}

export const withCurrentValues = (remote: Required<Remote>, context: Context.Context<never>): Remote => {
  const clock = Context.get(context, Clock.Clock)
  const countDown = (timeoutMs: number): () => number => {
    const deadline = monotonicMs(clock) + timeoutMs
    return () => Math.max(1, Math.floor(deadline - monotonicMs(clock)))
  }
  return {
    ...remote,
    call: (call, timeoutMs, toError) => {
      if (!isGuarded(call)) return remote.call(call, timeoutMs, toError)
      return Effect.suspend(() => {
        const leftMs = countDown(timeoutMs)
        const fail = (failure: Failure) => Effect.fail(toError(failure))
        return Effect.catch(
          remote.call(call, timeoutMs, identity),
          (failure) => isIncomplete(failure) ? Effect.flatMap(complete(remote, failure, leftMs), fail) : fail(failure)
        )
      })
    },
    begin: (call, timeoutMs, done) => {
      if (!isGuarded(call)) return remote.begin(call, timeoutMs, done)
      const leftMs = countDown(timeoutMs)
      return remote.begin(call, timeoutMs, (failure, result) => {
        if (!isIncomplete(failure)) return done(failure, result)
        Effect.runForkWith(context)(Effect.map(complete(remote, failure, leftMs), (whole) => done(whole, undefined)))
      })
    }
  }
}
