/** The HTTP status of each error, at a node's HTTP interface and in a program's own routes. */
import type { ServiceError } from "../DistKvError.ts"

/**
 * The method that Effect's server calls to get the response for an error, `HttpServerRespondable.symbol`. It is written
 * out, because importing it would load the server's code into every program.
 */
export const respondable = "~effect/http/HttpServerRespondable" as const

/** The status of each kind of error; `InvalidRequest` has others for some of its reasons. */
export const httpStatus = {
  InvalidRequest: 400,
  Unauthorized: 401,
  Forbidden: 403,
  KeyNotFound: 404,
  NotFound: 404,
  LeaseNotFound: 404,
  LockTimeout: 408,
  LeaseExists: 409,
  LockLost: 409,
  MembershipRejected: 409,
  SessionExpired: 410,
  Compacted: 410,
  CompareFailed: 412,
  Overloaded: 429,
  NoLeader: 503,
  DeadlineExceeded: 503,
  Shutdown: 503,
  AlreadyOpened: 503,
  OutcomeUnknown: 504,
  StorageFailed: 504,
  StorageFull: 507
} as const

/** The status that an error is answered with. */
export const httpStatusOf = (error: ServiceError): number =>
  error._tag !== "InvalidRequest"
    ? httpStatus[error._tag]
    : error.tooLarge === true
    ? 413
    : error.reused === true
    ? 409
    : httpStatus.InvalidRequest

/**
 * The status of a program's own route (Effect's `HttpRouter` or `HttpApi`) that has not handled an error. It tells of
 * an outage. Any other error is the route's own fault, and not that of its caller.
 */
export const routeStatusOf = ({ _tag }: ServiceError): number =>
  _tag === "Overloaded" || httpStatus[_tag] > 500 ? httpStatus[_tag] : 500
