/**
 * Failures on the wire: `application/problem+json` (RFC 9457) with the error's tag as `code`, whether the command
 * took effect as `applied`, and the error's own fields.
 */
import {
  Compacted,
  CompareFailed,
  DeadlineExceeded,
  Forbidden,
  httpStatusOf,
  InvalidRequest,
  KeyNotFound,
  LeaseExists,
  LeaseNotFound,
  LockLost,
  LockTimeout,
  MembershipRejected,
  NoLeader,
  NotFound,
  OutcomeUnknown,
  Overloaded,
  overloadReasons,
  type ServiceError,
  SessionExpired,
  Shutdown,
  StorageFailed,
  StorageFull
} from "@distkv/core/internal/contract"
import { Option, Schema } from "effect"
import { CurrentJson, entryFrom, entryText, LeaseText, maxCurrentValueBytes, RevisionText } from "./Wire.ts"

/** The fields that every failure has. */
export const ProblemJson = Schema.StructWithRest(
  Schema.Struct({
    type: Schema.String,
    title: Schema.String,
    status: Schema.Int,
    detail: Schema.String,
    code: Schema.String,
    applied: Schema.NullOr(Schema.Literals(["no", "unknown"]))
  }),
  [Schema.Record(Schema.String, Schema.Unknown)]
)

/** The media type of a failure. */
export const problemType = "application/problem+json"

const titles: Readonly<Record<number, string>> = {
  400: "Bad Request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not Found",
  405: "Method Not Allowed",
  408: "Request Timeout",
  409: "Conflict",
  410: "Gone",
  412: "Precondition Failed",
  413: "Content Too Large",
  415: "Unsupported Media Type",
  417: "Expectation Failed",
  429: "Too Many Requests",
  431: "Request Header Fields Too Large",
  500: "Internal Server Error",
  501: "Not Implemented",
  503: "Service Unavailable",
  504: "Gateway Timeout",
  507: "Insufficient Storage"
}

/** The reason phrase of a status. */
export const titleOf = (status: number): string => titles[status] ?? "Error"

/** A failure, ready to be sent. `retryAfterMs` is null if waiting would not help. */
export interface Problem {
  readonly status: number
  readonly code: string
  readonly body: string
  readonly retryAfterMs: number | null
  readonly close: boolean
}

/** How long a caller should wait if the error does not say, in milliseconds. */
const defaultRetryAfterMs = 1000

const fieldsOf = (error: ServiceError): string => {
  switch (error._tag) {
    case "KeyNotFound":
      return `,"key":${JSON.stringify(error.key)},"revision":"${error.revision}"`
    case "InvalidRequest":
      return (error.tooLarge === true ? ',"tooLarge":true' : "") + (error.reused === true ? ',"reused":true' : "") +
        (error.option === undefined ? "" : `,"option":${JSON.stringify(error.option)}`) +
        (error.duplicate === undefined ? "" : `,"duplicate":${JSON.stringify(error.duplicate)}`)
    case "CompareFailed": {
      const current = error.current === null
        ? "null"
        : entryText(error.current, error.current.value.byteLength <= maxCurrentValueBytes)
      return `,"current":${current},"revision":"${error.revision}"`
    }
    case "MembershipRejected":
      return `,"reason":${JSON.stringify(error.reason)},"final":${error.final}`
    case "Overloaded":
      return error.reason === undefined ? "" : `,"reason":"${error.reason}"`
    case "SessionExpired":
      return `,"session":${JSON.stringify(error.session)},"sequence":${JSON.stringify(error.sequence)}`
    case "OutcomeUnknown":
      return (error.session === undefined ? "" : `,"session":${JSON.stringify(error.session)}`) +
        (error.sequence === undefined ? "" : `,"sequence":${JSON.stringify(error.sequence)}`)
    case "Compacted":
      return `,"compactRevision":"${error.compactRevision}"`
    case "LeaseNotFound":
    case "LeaseExists":
      return `,"lease":"${error.lease}"`
    case "StorageFailed":
      return error.replaceNode === true ? ',"replaceNode":true' : ""
    default:
      return ""
  }
}

/** The name of an error, or of the refusal that it stands for. */
export const codeOf = (error: ServiceError): ServiceError["_tag"] =>
  (error._tag === "InvalidRequest" || error._tag === "Forbidden" ? error.denied : undefined) ?? error._tag

const statusOf = (error: ServiceError): number => {
  const code = codeOf(error)
  return code === "Unauthorized" ? 401 : code === "Forbidden" ? 403 : httpStatusOf(error)
}

/** Encodes an error as a failure. `status` overrides the usual one, for requests that were refused before any call. */
export const problemOf = (error: ServiceError, status = statusOf(error)): Problem => {
  const retryAfterMs = error._tag === "Overloaded"
    ? error.retryAfterMs
    : status === 429 || status === 503
    ? defaultRetryAfterMs
    : null
  const retry = retryAfterMs === null ? "" : `,"retryAfterMs":${retryAfterMs}`
  return {
    status,
    code: codeOf(error),
    retryAfterMs,
    close: error._tag === "Shutdown",
    body: `{"type":"about:blank","title":${JSON.stringify(titleOf(status))},"status":${status},` +
      `"detail":${JSON.stringify(error.message)},"code":"${codeOf(error)}",` +
      `"applied":${JSON.stringify(error.applied)}${retry}${fieldsOf(error)}}`
  }
}

/** The failure of a request that hit a bug of the server. It is not known whether the request took effect. */
export const defect: Problem = {
  status: 500,
  code: "InternalError",
  retryAfterMs: null,
  close: false,
  body: '{"type":"about:blank","title":"Internal Server Error","status":500,' +
    '"detail":"an unexpected error occurred; the log of the node has details","code":"InternalError",' +
    '"applied":"unknown"}'
}

/** `Retry-After` in whole seconds, at least 1. */
export const retryAfterSeconds = (ms: number): number => Math.max(1, Math.ceil(ms / 1000))

const KeyNotFoundJson = Schema.Struct({ key: Schema.String, revision: RevisionText })
const CompareFailedJson = Schema.Struct({ current: Schema.NullOr(CurrentJson), revision: RevisionText })
const MembershipRejectedJson = Schema.Struct({ reason: Schema.String, final: Schema.Boolean })
const OutcomeUnknownJson = Schema.Struct({
  session: Schema.optionalKey(Schema.String),
  sequence: Schema.optionalKey(Schema.String)
})
const SessionExpiredJson = Schema.Struct({ session: Schema.String, sequence: Schema.String })
const DuplicateJson = Schema.Struct({ duplicate: Schema.Array(Schema.String) })
const CompactedJson = Schema.Struct({ compactRevision: RevisionText })
const LeaseErrorJson = Schema.Struct({ lease: LeaseText })
const OverloadedJson = Schema.Struct({ retryAfterMs: Schema.Int, reason: Schema.optionalKey(Schema.String) })

const decodeProblem = Schema.decodeUnknownOption(Schema.fromJsonString(ProblemJson))
const decodeFields = <S extends Schema.ConstraintDecoder<unknown>>(schema: S, body: unknown) =>
  Option.getOrUndefined(Schema.decodeUnknownOption(schema)(body))

/**
 * Decodes the error from a failure. Undefined if the reply does not come from a distkv node.
 *
 * A `CompareFailed` does not contain a large current value; its value is then empty, and its revisions are right.
 */
export const errorOf = (text: string): ServiceError | undefined => {
  const problem = Option.getOrUndefined(decodeProblem(text))
  // An error's constructor throws for fields that no node sends, such as an entry with a ttl of 0.
  return problem && Option.getOrUndefined(Option.liftThrowable(makeError)(problem))
}

const makeError = (problem: typeof ProblemJson.Type): ServiceError | undefined => {
  const message = problem.detail
  switch (problem.code) {
    case "KeyNotFound": {
      const fields = decodeFields(KeyNotFoundJson, problem)
      return fields && new KeyNotFound(fields)
    }
    case "InvalidRequest":
      return new InvalidRequest({
        message,
        ...(problem.tooLarge === true ? { tooLarge: true } : {}),
        ...(problem.reused === true ? { reused: true } : {}),
        ...(typeof problem.option === "string" ? { option: problem.option } : {}),
        ...decodeFields(DuplicateJson, problem)
      })
    case "CompareFailed": {
      const fields = decodeFields(CompareFailedJson, problem)
      if (fields === undefined) return undefined
      const current = fields.current
      return new CompareFailed({
        revision: fields.revision,
        current: current === null ? null : entryFrom(current, current.value ?? new Uint8Array())
      })
    }
    case "MembershipRejected": {
      const fields = decodeFields(MembershipRejectedJson, problem)
      return fields && new MembershipRejected(fields)
    }
    case "OutcomeUnknown":
      return new OutcomeUnknown({ message, ...decodeFields(OutcomeUnknownJson, problem) })
    case "SessionExpired": {
      const fields = decodeFields(SessionExpiredJson, problem)
      return fields && new SessionExpired({ message, ...fields })
    }
    case "Compacted": {
      const fields = decodeFields(CompactedJson, problem)
      return fields && new Compacted(fields)
    }
    case "LeaseNotFound": {
      const fields = decodeFields(LeaseErrorJson, problem)
      return fields && new LeaseNotFound(fields)
    }
    case "LeaseExists": {
      const fields = decodeFields(LeaseErrorJson, problem)
      return fields && new LeaseExists(fields)
    }
    case "Overloaded": {
      const fields = decodeFields(OverloadedJson, problem)
      // A later release may have further reasons.
      const reason = overloadReasons.find((known) => known === fields?.reason)
      return fields && new Overloaded({ message, retryAfterMs: fields.retryAfterMs, ...reason && { reason } })
    }
    case "StorageFailed":
      return new StorageFailed({ message, ...(problem.replaceNode === true ? { replaceNode: true } : {}) })
    default:
      return plainErrorOf(problem.code, message)
  }
}

/** The errors that have no fields on the wire. */
const plainErrorOf = (code: string, message: string): ServiceError | undefined => {
  switch (code) {
    case "LockLost":
      return new LockLost({ message })
    case "LockTimeout":
      return new LockTimeout({ message })
    case "NoLeader":
      return new NoLeader({ message })
    case "DeadlineExceeded":
      return new DeadlineExceeded({ message })
    case "StorageFull":
      return new StorageFull({ message })
    case "Unauthorized":
      return new Forbidden({ message, denied: "Unauthorized" })
    case "Forbidden":
      return new Forbidden({ message })
    case "NotFound":
      return new NotFound({ message })
    case "Shutdown":
      return new Shutdown()
    default:
      return undefined
  }
}
