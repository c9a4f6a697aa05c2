/** Carries failures to another thread. A structured clone would lose the class and the fields of an error. */
import { AlreadyOpened, InvalidRequest, type StartError, StorageFailed } from "@distkv/core"
import { isError } from "@distkv/core/internal"
import { Cause, Formatter, Schema } from "effect"

const Expected = Schema.Union([AlreadyOpened, InvalidRequest, StorageFailed])

export type PackedFailure = { readonly expected: typeof Expected.Encoded } | { readonly defect: Error }

/** An error with the same message and stack, which can be cloned. */
export const copyError = (error: unknown): Error =>
  isError(error)
    ? Object.assign(new Error(error.message), { stack: error.stack })
    : new Error(Formatter.format(error))

/** Undefined if the cause is empty, or only an interruption. */
export const packFailure = (cause: Cause.Cause<unknown>): PackedFailure | undefined => {
  if (cause.reasons.every(Cause.isInterruptReason)) return undefined
  const error = Cause.squash(cause)
  return Schema.is(Expected)(error) ? { expected: Schema.encodeSync(Expected)(error) } : { defect: copyError(error) }
}

export const unpackFailure = (failure: PackedFailure): Cause.Cause<StartError> =>
  "expected" in failure ? Cause.fail(Schema.decodeSync(Expected)(failure.expected)) : Cause.die(failure.defect)
