/** Waits for a node as long as it is alive. It may copy its store to a file for minutes before it sends a byte. */
import { Clock, Duration, Effect } from "effect"
import { Unreachable } from "../calls/Unreachable.ts"

/** The times for health checks of a node that is copying its store. */
export interface Probing {
  readonly every: Duration.Duration
  /** The time limit for one health check. */
  readonly patience: Duration.Duration
  /** A node that has answered before counts as dead after this time without an answer. */
  readonly silence: Duration.Duration
}

/** Fails when the node has died: at once if its first health check fails, so that another node can be tried. */
export const awaitDeath = <E>(
  url: string,
  check: Effect.Effect<unknown, E>,
  probing: Probing
): Effect.Effect<never, E | Unreachable> =>
  Effect.gen(function*() {
    const silence = BigInt(Math.ceil(Duration.toMillis(probing.silence))) * 1_000_000n
    const limited = Effect.timeoutOrElse(check, {
      duration: probing.patience,
      orElse: () => Effect.fail(new Unreachable({ message: `${url} does not respond` }))
    })
    let heard: bigint | null = null
    while (true) {
      yield* Effect.sleep(probing.every)
      const answer = yield* Effect.result(limited)
      const now = yield* Clock.monotonicTimeNanos
      if (answer._tag === "Success") heard = now
      else if (heard === null || now - heard >= silence) return yield* Effect.fail(answer.failure)
    }
  })
