/** The meaning of a failure at one node for the call as a whole. */
import type { Failure } from "../calls/Link.ts"

/**
 * - `final`: every node would answer the same.
 * - `passing`: another node may serve the call, or this one later.
 * - `refused`: another node may serve the call, but this one will not.
 */
export type Verdict = "final" | "passing" | "refused"

/** `isOfLink` is true if the connection has failed with the same error, as for a refused SSH key. */
export const judge = (failure: Failure, isOfLink: boolean): Verdict => {
  switch (failure._tag) {
    case "Unreachable":
    case "NoLeader":
    case "Shutdown":
    case "OutcomeUnknown":
    case "StorageFailed":
      return "passing"
    case "DeadlineExceeded":
    case "Overloaded":
    case "StorageFull":
      return "refused"
    // A node that has not joined knows no tokens, and each node has its own operator token and SSH keys.
    case "Forbidden":
      return isOfLink || isUnauthorized(failure) ? "refused" : "final"
    default:
      return "final"
  }
}

/** True if the same node may serve a later call. */
export const isTransient = (failure: Failure): boolean =>
  failure._tag === "Overloaded" || failure._tag === "DeadlineExceeded" || judge(failure, false) === "passing"

export const isUnauthorized = (failure: Failure): boolean =>
  failure._tag === "Forbidden" && failure.denied === "Unauthorized"

/** True if a write that got this answer may have taken effect. */
export const leavesDoubt = ({ _tag }: Failure): boolean => _tag === "OutcomeUnknown" || _tag === "StorageFailed"

/** True if the session cannot take this write. The attempt changed nothing. */
export const rejectsNumber = (failure: Failure): boolean =>
  failure._tag === "SessionExpired" || (failure._tag === "InvalidRequest" && failure.reused === true)
