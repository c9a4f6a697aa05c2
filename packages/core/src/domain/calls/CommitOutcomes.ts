/**
 * What a call of several commits reports when one of them fails. The adapters load this file alone, so it imports
 * nothing.
 *
 * Invariant (I27): once a commit of a call may be stored, the call does not say `applied: "no"`.
 */

type Applied = "no" | "unknown" | null

/** Sessions, tickets and leases that end by themselves do not count as stored. */
export type CommitOutcome = "stored" | Applied

/** The `applied` of a whole call, from that of its error and the outcomes of its other commits. */
export const combineOutcomes = (applied: Applied, others: Iterable<CommitOutcome>): Applied =>
  [...others].some((other) => other === "stored" || other === "unknown") ? "unknown" : applied

const admitPart = (message: string): string => `${message}; a part of the call may have taken effect`

/**
 * The error with the `applied` of the whole call. It keeps its class and its other fields. It is a copy, because the
 * store may give one error to several calls. Anything without `applied` passes unchanged.
 */
export const withCombinedOutcome = <E>(
  error: E,
  others: Iterable<CommitOutcome>,
  reword: (message: string) => string = admitPart
): E => {
  if (typeof error !== "object" || error === null || !("applied" in error && "message" in error)) return error
  const applied = combineOutcomes(error.applied as Applied, others)
  if (applied === error.applied) return error
  const { message: _, stack: __, ...fields } = Object.getOwnPropertyDescriptors<object>(error)
  const copy: object = Object.setPrototypeOf(new Error(reword(String(error.message))), Object.getPrototypeOf(error))
  // Effect's errors would otherwise write their first message as JSON.
  const message = { enumerable: "toJSON" in error }
  return Object.assign(Object.defineProperties(copy, { ...fields, message }), {
    applied,
    stack: Reflect.get(error, "stack")
  }) as E
}
