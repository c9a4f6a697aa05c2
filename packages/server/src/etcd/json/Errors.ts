/** Failures as etcd's gateway writes them. */
import { STATUS_CODES } from "node:http"
import { type Answer, jsonHeaders } from "../../http/protocol/Answer.ts"
import type { Status } from "../calls/Status.ts"

const httpStatuses: Readonly<Record<Status["kind"], number>> = {
  Ok: 200,
  Canceled: 408,
  Unknown: 500,
  InvalidArgument: 400,
  DeadlineExceeded: 504,
  NotFound: 404,
  PermissionDenied: 403,
  ResourceExhausted: 429,
  FailedPrecondition: 412,
  OutOfRange: 400,
  Unimplemented: 501,
  Internal: 500,
  Unavailable: 503,
  DataLoss: 500,
  Unauthenticated: 401
}

/** The last line of a stream. Clients of etcd 3.5 read `grpc_code`, later ones `code`. */
export const writeErrorLine = ({ code, kind, message }: Status): string => {
  const status = httpStatuses[kind]
  const error = { grpc_code: code, http_code: status, message, http_status: STATUS_CODES[status], code }
  return `${JSON.stringify({ error })}\n`
}

/** The answer of a call that fails before its first message. */
export const answerError = (status: Status, isStream: boolean): Answer => {
  const { code, kind, message } = status
  return {
    status: httpStatuses[kind],
    headers: jsonHeaders + (kind === "Unauthenticated" ? 'WWW-Authenticate: Bearer realm="distkv"\r\n' : ""),
    body: isStream ? writeErrorLine(status) : JSON.stringify({ error: message, message, code, details: [] })
  }
}
