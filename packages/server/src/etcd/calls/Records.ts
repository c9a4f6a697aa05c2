/** The labels under which calls are counted. Their number is bounded. */
import { codeOf, defect } from "@distkv/client/internal"
import type { Method } from "./Method.ts"
import { type Failure, Status, statuses } from "./Status.ts"

const operations = new WeakMap<Method, string>()

/** Like `etcd.KV.Range`. */
export const nameOperation = (method: Method): string => {
  let name = operations.get(method)
  if (name === undefined) operations.set(method, name = method.path.replace(/^.*\.(\w+)\//, "etcd.$1."))
  return name
}

const outcomes = new Map<Status, string>([
  [statuses.defect, defect.code],
  [statuses.compacted, "Compacted"],
  [statuses.noLeader, "NoLeader"],
  [statuses.stopped, "Shutdown"],
  [statuses.timedOut, "OutcomeUnknown"],
  [statuses.deadlineExceeded, "DeadlineExceeded"],
  [statuses.tooManyRequests, "Overloaded"],
  [statuses.leaseNotFound, "LeaseNotFound"],
  [statuses.authFailed, "Unauthorized"],
  [statuses.permissionDenied, "Forbidden"]
])

/** The same words as for HTTP, so that the same alerts apply. */
export const nameOutcome = (failure: Failure): string =>
  failure instanceof Status ? outcomes.get(failure) ?? "InvalidRequest" : codeOf(failure)
