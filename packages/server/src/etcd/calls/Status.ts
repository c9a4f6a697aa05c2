/** The statuses with which calls end. Clients match on the whole text of etcd's errors, so it must stay as it is. */
import type { ServiceError } from "@distkv/core"

/** gRPC's codes. */
export const code = {
  Ok: 0,
  Canceled: 1,
  Unknown: 2,
  InvalidArgument: 3,
  DeadlineExceeded: 4,
  NotFound: 5,
  PermissionDenied: 7,
  ResourceExhausted: 8,
  FailedPrecondition: 9,
  OutOfRange: 11,
  Unimplemented: 12,
  Internal: 13,
  Unavailable: 14,
  DataLoss: 15,
  Unauthenticated: 16
} as const

export class Status {
  readonly _tag = "Status"
  /** The name of its code. */
  readonly kind: keyof typeof code
  readonly code: number
  readonly message: string

  constructor(kind: keyof typeof code, message: string) {
    this.kind = kind
    this.code = code[kind]
    this.message = message
  }
}

/** Anything with which a call can fail. */
export type Failure = Status | ServiceError

const etcd = (kind: Status["kind"], text: string): Status => new Status(kind, `etcdserver: ${text}`)

export const statuses = {
  ok: new Status("Ok", ""),
  deadlineExceeded: new Status("DeadlineExceeded", "context deadline exceeded"),
  defect: new Status("Internal", "distkv: unexpected error; the node's log has the cause"),
  emptyKey: etcd("InvalidArgument", "key is not provided"),
  keyNotFound: etcd("InvalidArgument", "key not found"),
  valueProvided: etcd("InvalidArgument", "value is provided"),
  leaseProvided: etcd("InvalidArgument", "lease is provided"),
  tooManyOperations: etcd("InvalidArgument", "too many operations in txn request"),
  duplicateKey: etcd("InvalidArgument", "duplicate key given in txn request"),
  invalidSort: etcd("InvalidArgument", "invalid sort option"),
  tooLarge: etcd("InvalidArgument", "request is too large"),
  compacted: etcd("OutOfRange", "mvcc: required revision has been compacted"),
  futureRevision: etcd("OutOfRange", "mvcc: required revision is a future revision"),
  noSpace: etcd("ResourceExhausted", "mvcc: database space exceeded"),
  tooManyRequests: etcd("ResourceExhausted", "too many requests"),
  leaseNotFound: etcd("NotFound", "requested lease not found"),
  leaseExists: etcd("FailedPrecondition", "lease already exists"),
  leaseTooLong: etcd("OutOfRange", "too large lease TTL"),
  memberNotFound: etcd("NotFound", "member not found"),
  notLeader: etcd("FailedPrecondition", "not leader"),
  badTransferee: etcd("FailedPrecondition", "bad leader transferee"),
  authNotEnabled: etcd("FailedPrecondition", "authentication is not enabled"),
  authFailed: etcd("InvalidArgument", "authentication failed, invalid user ID or password"),
  userEmpty: etcd("InvalidArgument", "user name is empty"),
  invalidToken: etcd("Unauthenticated", "invalid auth token"),
  permissionDenied: etcd("PermissionDenied", "permission denied"),
  noLeader: etcd("Unavailable", "no leader"),
  timedOut: etcd("Unavailable", "request timed out"),
  stopped: etcd("Unavailable", "server stopped"),
  corrupt: etcd("DataLoss", "corrupt cluster")
} as const

/** A request that etcd would take, but that is beyond a limit of distkv. */
export const beyondLimit = (message: string): Status => new Status("InvalidArgument", `distkv: ${message}`)

/** The message should name distkv's own way. */
export const unimplemented = (message: string): Status => new Status("Unimplemented", `distkv: ${message}`)

const byTag: Partial<Record<ServiceError["_tag"], Status>> = {
  Compacted: statuses.compacted,
  LeaseNotFound: statuses.leaseNotFound,
  LeaseExists: statuses.leaseExists,
  Overloaded: statuses.tooManyRequests,
  StorageFull: statuses.noSpace,
  NoLeader: statuses.noLeader,
  DeadlineExceeded: statuses.timedOut,
  OutcomeUnknown: statuses.timedOut,
  SessionExpired: statuses.timedOut,
  Shutdown: statuses.stopped,
  StorageFailed: statuses.corrupt,
  Unauthorized: statuses.invalidToken,
  Forbidden: statuses.permissionDenied
}

export const toStatus = (failure: Failure): Status => {
  if (failure instanceof Status) return failure
  const denied = "denied" in failure ? failure.denied : undefined
  const known = byTag[denied ?? failure._tag]
  if (known !== undefined) return known
  if (failure._tag !== "InvalidRequest") return new Status("FailedPrecondition", `distkv: ${failure.message}`)
  return failure.tooLarge === true ? statuses.tooLarge : beyondLimit(failure.message)
}
