/**
 * `Idempotency-Key: <session>:<number>`. A write that is sent again with the same key takes effect only once.
 *
 * `POST /v1/sessions` opens a session. Only writes of entries and leases accept the header; other calls refuse it.
 */
import { type IdempotencyKey, InvalidRequest } from "@distkv/core/internal/contract"
import { Result } from "effect"

export const idempotencyHeader = "idempotency-key"

/** Parses the header of a request. The result is undefined if the header is absent. */
export const parseIdempotencyKey = (
  header: string | ReadonlyArray<string> | undefined
): Result.Result<IdempotencyKey | undefined, InvalidRequest> => {
  if (header === undefined) return Result.succeed(undefined)
  const match = typeof header === "string" ? /^([1-9][0-9]{0,15}):([1-9][0-9]{0,15})$/.exec(header) : null
  const [, session, sequence] = match ?? []
  return session === undefined || sequence === undefined
    ? Result.fail(
      new InvalidRequest({
        message: "Idempotency-Key must be <session>:<number>, with a session from POST /v1/sessions"
      })
    )
    : Result.succeed({ session, sequence })
}

/** The header of a client's request. */
export const idempotencyHeaders = (key: IdempotencyKey | undefined): Record<string, string> =>
  key === undefined ? {} : { [idempotencyHeader]: `${key.session}:${key.sequence}` }
