/** Refusals that no later attempt can overcome, and the texts that report them. */
import { InvalidRequest } from "@distkv/core"
import { writeJson } from "@distkv/core/internal"
import { Effect, Result, Schema } from "effect"

const isInvalid = Schema.is(InvalidRequest)

class NotJson extends InvalidRequest {}

/** The JSON of a user's value. `Schema.Any` lets values through that JSON cannot hold, such as a Map. */
export const toJson = (value: unknown): Effect.Effect<string, InvalidRequest> =>
  Effect.fromResult(Result.mapError(writeJson(value), (message) => new NotJson({ message })))

/** True if a value is too large, or JSON cannot hold it. */
export const isUnstorable = (error: unknown): error is InvalidRequest =>
  isInvalid(error) && (error.tooLarge === true || error instanceof NotJson)

/** Refused credentials do not count: an operator can mend them. */
export const isFinalRefusal = (error: unknown): error is InvalidRequest =>
  isInvalid(error) && error.denied === undefined

/** The defect for something that cannot be stored. `subject` is such as "the reply". */
export const makeUnstorableDefect = (subject: string, cause: InvalidRequest): Error =>
  new Error(
    cause.tooLarge === true
      ? `${subject} is too large to store; pass a reference instead: ${cause.message}`
      : `${subject} cannot be stored: ${cause.message}`,
    { cause }
  )

export { shorten } from "@distkv/jobs/internal"
