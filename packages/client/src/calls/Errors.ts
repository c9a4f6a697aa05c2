/** The errors of HTTP calls as `DistKv` declares them. */
import {
  type ClusterError,
  type Compacted,
  InvalidRequest,
  type KeyNotFound,
  type LeaseNotFound,
  NoLeader,
  type ReadError,
  type ServiceError,
  Shutdown,
  type WriteError
} from "@distkv/core/internal/contract"
import type { Unreachable } from "./Unreachable.ts"

type Failure = ServiceError | Unreachable

/**
 * If no endpoint could be reached, the call fails with `NoLeader`. An error that the call does not declare becomes
 * `InvalidRequest`: the endpoint refuses the caller or does not know the call, so a retry would not help.
 */
export const asReadError = (error: Failure): ReadError => {
  switch (error._tag) {
    case "InvalidRequest":
    case "NoLeader":
    case "DeadlineExceeded":
    case "Overloaded":
    case "StorageFailed":
    case "Shutdown":
      return error
    case "Forbidden":
      return new InvalidRequest({ message: error.message, denied: error.denied ?? "Forbidden" })
    case "Unreachable":
      return new NoLeader({ message: error.message })
    default:
      return new InvalidRequest({ message: error.message })
  }
}

/** For calls that also fail with `Compacted`. */
export const orCompacted = <E>(as: (error: Failure) => E) => (error: Failure): E | Compacted =>
  error._tag === "Compacted" ? error : as(error)

/** For calls that name a lease. */
export const orLeaseNotFound = <E>(as: (error: Failure) => E) => (error: Failure): E | LeaseNotFound =>
  error._tag === "LeaseNotFound" ? error : as(error)

export const asGetError = (error: Failure): KeyNotFound | ReadError =>
  error._tag === "KeyNotFound" ? error : asReadError(error)

export const asWriteError = (error: Failure): WriteError => {
  switch (error._tag) {
    case "CompareFailed":
    case "StorageFull":
    case "OutcomeUnknown":
    case "SessionExpired":
      return error
    default:
      return asReadError(error)
  }
}

export const asClusterError = (error: Failure): ClusterError => {
  switch (error._tag) {
    case "MembershipRejected":
    case "OutcomeUnknown":
    case "NotFound":
      return error
    default:
      return asReadError(error)
  }
}

/** `status` and `metrics` declare no other error. */
export const asShutdown = (error: Failure): Shutdown => {
  if (error._tag === "Shutdown") return error
  const known = asReadError(error)
  const denied = known._tag === "InvalidRequest" ? known.denied : undefined
  return new Shutdown({ detail: error.message, ...(denied !== undefined && { denied }) })
}
