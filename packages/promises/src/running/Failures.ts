/** Turns the failures of Effects into the errors that callers get. */
import { InvalidRequest, StorageFailed } from "@distkv/core/internal/contract"
import { Cause, Exit, Option } from "effect"
import { type Applied, DistKvError, type ErrorFields } from "../api/DistKvError.ts"
import { StoredEntry } from "./Entries.ts"

/** An error of the service, or one of this package in the same form. */
export interface Failure {
  readonly _tag: ErrorFields["code"]
  readonly message: string
  readonly applied: Applied
  readonly cause?: unknown
}

export const invalid = (message: string): InvalidRequest => new InvalidRequest({ message })

/** The failure of a call that was made after `close`. */
export const closedBefore: Failure = { _tag: "Shutdown", message: "the store is closed", applied: "no" }

/** The failure of a call that `close` has ended. */
export const closedMeanwhile: Failure = { _tag: "Shutdown", message: "the store is being closed", applied: null }

export const abortedBy = (signal: AbortSignal, applied: Applied): Failure => ({
  _tag: "Aborted",
  message: applied === "unknown" ? "the write was aborted, and may still be applied" : "the call was aborted",
  applied,
  cause: signal.reason
})

/**
 * The error's stack is that of the caller of this function. Call it in an async function after an `await`: V8 then adds
 * the functions that await it, and calls that succeed pay for no stack.
 */
export const toError = (failure: Failure): DistKvError => {
  const { _tag, applied, cause, message } = failure
  const { _tag: _, cause: _cause, denied, detail: _detail, message: _message, ...own }: Record<string, unknown> = {
    ...failure
  }
  if ("current" in failure) own["current"] = failure.current && new StoredEntry(failure.current as StoredEntry)
  // The service reports refused credentials under another name if its type does not declare theirs.
  const fields = { code: denied ?? _tag, applied, ...own } as ErrorFields & { readonly applied: Applied }
  return new DistKvError(message, fields, cause === undefined ? undefined : { cause })
}

export const orThrow = <A>(checked: A | InvalidRequest): A => {
  if (checked instanceof InvalidRequest) throw toError(checked)
  return checked
}

export const findFailure = <E>(exit: Exit.Exit<unknown, E>): E | undefined =>
  Exit.isSuccess(exit) ? undefined : Option.getOrUndefined(Cause.findErrorOption(exit.cause))

/** A node that cannot save its data while it closes reports that as a defect, because finalizers have no errors. */
export const unwrapClose = (exit: Exit.Exit<void>): void => {
  const defect = Exit.isFailure(exit) ? Cause.squash(exit.cause) : undefined
  if (defect instanceof StorageFailed) throw toError(defect)
  unwrap(exit)
}

const interrupted: Failure = { _tag: "Shutdown", message: "the store has stopped during the call", applied: "unknown" }

/** Returns the value or throws. A defect, such as the error of a caller's own function, is thrown unchanged. */
export const unwrap = <A>(exit: Exit.Exit<A, Failure>): A => {
  if (exit._tag === "Success") return exit.value
  const defect = exit.cause.reasons.find(Cause.isDieReason)
  if (defect !== undefined) throw defect.defect
  throw toError(findFailure(exit) ?? interrupted)
}
