/**
 * Write sessions of simulated clients: some writes have an idempotency key and are retried if their outcome is unknown;
 * for others the client requests the outcome afterwards.
 */
import { type DistKv, type IdempotencyKey, OutcomeUnknown, type ServiceError } from "@distkv/core"
import { Effect } from "effect"
import type { Prng } from "../world/Prng.ts"
import type { CallOutput } from "./History.ts"

type Service = DistKv["Service"]

/** Maximum number of attempts of a keyed write. */
export const maxAttempts = 3

/** One client's session, opened when it is first needed. */
export class SimSession {
  private session: string | null = null
  private next = 1
  private readonly kv: Service

  constructor(kv: Service) {
    this.kv = kv
  }

  /** The key of the next write; null if no session could be opened in time. */
  key(timeout: number): Effect.Effect<IdempotencyKey | null> {
    if (this.session !== null) return Effect.succeed({ session: this.session, sequence: this.next++ })
    return Effect.match(this.kv.openSession({ timeout }), {
      onFailure: () => null,
      onSuccess: ({ session }) => {
        this.session ??= session
        return { session: this.session, sequence: this.next++ }
      }
    })
  }
}

/** Repeats a keyed write until its outcome is known or its time is over. */
export const withRetries = (
  send: (timeout: number) => Effect.Effect<CallOutput, ServiceError>,
  timeout: number
): Effect.Effect<CallOutput, ServiceError> => {
  const attempt = (left: number): Effect.Effect<CallOutput, ServiceError> =>
    Effect.catch(send(timeout / maxAttempts), (error) =>
      error.applied !== "unknown" || left === 1
        ? Effect.fail(error)
        // Whatever the later attempt reports, this one may have taken effect.
        : Effect.mapError(attempt(left - 1), (later) =>
          later.applied === "no" ? new OutcomeUnknown({ message: `${error.message}; then: ${later.message}` }) : later))
  return attempt(maxAttempts)
}

/** Requests the outcome of a failed write; null if it is not requested or not answered. */
export const askOutcome = (
  kv: Service,
  error: ServiceError,
  random: Prng
): Effect.Effect<"Applied" | "Refused" | "NotApplied" | null> =>
  error._tag !== "OutcomeUnknown" || error.session === undefined || error.sequence === undefined || random.chance(0.5)
    ? Effect.succeed(null)
    : Effect.match(kv.outcome(error.session, error.sequence, { timeout: 2000 }), {
      onFailure: () => null,
      onSuccess: ({ _tag }) => _tag
    })
