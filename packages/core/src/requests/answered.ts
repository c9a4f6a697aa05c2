/** Errors that are normal answers. Clients use this too. */
import { Result } from "effect"

/**
 * Creates an error that is a normal answer of the store, perhaps thousands of times a second. It has no stack trace,
 * which would show only the node's own code, and cost as much as the rest of the answer.
 */
export const answered = <E>(make: () => E): E => {
  const { stackTraceLimit } = Error
  // If the limit cannot be set, the error has a stack trace.
  Reflect.set(Error, "stackTraceLimit", 0)
  const made = Result.try(make)
  Reflect.set(Error, "stackTraceLimit", stackTraceLimit)
  return Result.getOrThrow(made)
}
