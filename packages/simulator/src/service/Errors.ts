/** Tells the bugs of a user's service from the errors that it must expect. */
import { Cause, Predicate } from "effect"
import { showValue } from "./Texts.ts"

const outages: ReadonlySet<string> = new Set([
  "Aborted",
  "Compacted",
  "DeadlineExceeded",
  "LeaseNotFound",
  "LockLost",
  "LockTimeout",
  "NoLeader",
  "OutcomeUnknown",
  "Overloaded",
  "SessionExpired",
  "Shutdown",
  "StorageFailed",
  "StorageFull",
  "TimeoutError"
])

const languageErrors: ReadonlySet<string> = new Set(["RangeError", "ReferenceError", "SyntaxError", "TypeError"])

/** Errors are recognised by their fields, since test runners have several realms. */
const readText = (error: unknown, field: string): string | undefined =>
  Predicate.hasProperty(error, field) && typeof error[field] === "string" ? error[field] : undefined

/** The tag of an Effect's error, the code of a `DistKvError`, or the name of any other error. */
export const nameError = (error: unknown): string =>
  readText(error, "_tag") ?? readText(error, Predicate.hasProperty(error, "applied") ? "code" : "name") ?? ""

const listCauses = (error: unknown, depth: number = 5): ReadonlyArray<unknown> =>
  depth > 0 && Predicate.hasProperty(error, "cause") ? [error, ...listCauses(error.cause, depth - 1)] : [error]

/** True for an error that a fault can cause in a correct service, also if another error wraps it. */
export const isOutage = (error: unknown): boolean => listCauses(error).some((one) => outages.has(nameError(one)))

const isAssertion = (error: unknown): boolean =>
  nameError(error).endsWith("AssertionError") || Predicate.hasProperty(error, "matcherResult")

/**
 * Promises have no defects of their own kind. These are the errors that JavaScript throws for wrong code. A network
 * error of `fetch` is a `TypeError` too, and a fake may imitate it.
 */
export const isProgrammingError = (error: unknown): boolean =>
  languageErrors.has(nameError(error)) && readText(error, "message") !== "fetch failed"

/** `Effect.orDie` makes a defect of an outage, which is still no bug. So does Effect's cluster when a shard moves. */
export const isEffectDefect = (defect: unknown): boolean =>
  !isOutage(defect) && readText(defect, "name")?.startsWith("~effect/cluster/") !== true

/** The failed assertions and the defects in a cause. */
export const findBugs = (cause: Cause.Cause<unknown>, isDefect: (defect: unknown) => boolean): ReadonlyArray<unknown> =>
  cause.reasons.flatMap((reason) => {
    if (Cause.isInterruptReason(reason)) return []
    const error = Cause.isDieReason(reason) ? reason.defect : reason.error
    return Cause.isDieReason(reason) && isDefect(error) ? [error] : listCauses(error).filter(isAssertion)
  })

/** No fault explains a stored value that the service cannot read, and no retry helps. */
export const findDecodeFailures = (cause: Cause.Cause<unknown>): ReadonlyArray<unknown> =>
  listCauses(Cause.squash(cause)).filter((error) => nameError(error) === "DecodeFailed")

export const describeError = (error: unknown): string =>
  [nameError(error), readText(error, "message")].filter(Boolean).join(": ") || showValue(error)

/** The store's errors have long messages, and their names say enough. */
export const describeBriefly = (cause: Cause.Cause<unknown>): string => {
  if (Cause.hasInterruptsOnly(cause)) return "interrupted"
  const error = Cause.squash(cause)
  const name = nameError(error)
  return outages.has(name) || name === "CompareFailed" || name === "KeyNotFound" ? name : describeError(error)
}

/** The first line of the user's own code in an error's stack. */
export const locateError = (error: unknown): string =>
  readText(error, "stack")?.split("\n").find((line) => /^\s+at /.test(line) && !/node:|node_modules/.test(line)) ?? ""
