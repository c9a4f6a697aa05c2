/**
 * Reads what may be stored and logged of thrown values. Only known fields with plain values are read, because the error
 * of an HTTP client holds its whole request, with the credentials. Any getter or proxy may throw.
 */
import { Cause, Predicate, Result } from "effect"

export interface ErrorFacts {
  /** Connects it to the error before it. */
  readonly relation: "" | "and " | "caused by " | "including "
  /** The name and the message. */
  readonly title: string
  /** Such as `code: ECONNRESET, status: 502`. */
  readonly fields: string
  /** The lines of the stack, each after a line break. */
  readonly frames: string
}

/** The paths at which Node, HTTP clients, database drivers and cloud SDKs say what has happened. */
const fieldPaths: ReadonlyArray<string> = [
  "code",
  "status",
  "statusCode",
  "response.status",
  "response.statusCode",
  "responseCode",
  "$metadata.httpStatusCode",
  "exitCode",
  "signal",
  "sqlState",
  "constraint",
  "type",
  "reason",
  "error",
  "errno",
  "requestId"
]

/** The fields besides `cause` that can hold another error. */
const wrapperFields: ReadonlyArray<string> = ["reason", "error", "suppressed", "originalError"]

const most = { errors: 32, siblings: 8, frames: 12, fieldLength: 200, stackLength: 4096 }

const orUndefined = <A>(read: () => A): A | undefined => Result.getOrUndefined(Result.try(read))

const readPath = (value: unknown, path: string): unknown =>
  orUndefined(() => path.split(".").reduce((owner, name) => (owner as Record<string, unknown> | null)?.[name], value))

/** Empty unless the field is a string or a number. */
const readText = (value: unknown, path: string): string => {
  const field = readPath(value, path)
  return typeof field === "string" || typeof field === "number" ? String(field) : ""
}

const readTitle = (value: unknown): string => {
  if (!Predicate.isObjectKeyword(value)) return `Error: ${String(value)}`
  const [name, message] = [readText(value, "name") || readText(value, "_tag"), readText(value, "message")]
  if (message !== "") return `${name || "Error"}: ${message}`
  return name || "an object without a message"
}

const readFields = (value: unknown): string =>
  fieldPaths.flatMap((path) => {
    const text = readText(value, path).slice(0, most.fieldLength).toWellFormed()
    return text === "" ? [] : `${path}: ${text}`
  }).join(", ")

/** The frames of a stack, up to those of Effect's runtime. */
const readFrames = (stack: string): string => {
  const start = Math.max(0, stack.indexOf("\n    at "))
  const frames: ReadonlyArray<string> = stack.slice(start, start + most.stackLength).match(/\n {4}at .*/g) ?? []
  const end = frames.findIndex((frame, index) => index === most.frames || /Generator\.next|~effect\//.test(frame))
  return frames.slice(0, end < 0 ? undefined : end).join("")
}

/** The frames that Effect records for its spans and named functions. */
const readSpans = (reason: Cause.Reason<unknown>): string =>
  readFrames(Cause.pretty(Cause.annotate(Cause.fail(""), Cause.reasonAnnotations(reason))))

/** Each error comes before those that it wraps. Interruptions are left out. */
export const listErrors = (cause: Cause.Cause<unknown>): ReadonlyArray<ErrorFacts> => {
  const errors: Array<ErrorFacts> = []
  const seen = new Set<unknown>()
  const visit = (value: unknown, relation: ErrorFacts["relation"], spans = ""): void => {
    if (seen.has(value) || seen.size > most.errors) return
    seen.add(value)
    const reasons = orUndefined(() => Cause.isCause(value) && value.reasons.filter((one) => one._tag !== "Interrupt"))
    if (Array.isArray(reasons)) {
      return reasons.slice(0, most.siblings).forEach((one, index) =>
        visit(one._tag === "Die" ? one.defect : one.error, index === 0 ? relation : "and ", readSpans(one))
      )
    }
    const frames = readFrames(readText(value, "stack")) + spans
    errors.push({ relation, title: readTitle(value), fields: readFields(value), frames })
    const listed = orUndefined(() => [value, readPath(value, "errors")].find(Array.isArray)?.slice(0, most.siblings))
    for (const inner of listed ?? []) visit(inner, "including ")
    const wrapped = wrapperFields.map((name) => readPath(value, name)).filter(Predicate.isObjectKeyword)
    for (const inner of [...wrapped, readPath(value, "cause")]) if (inner != null) visit(inner, "caused by ")
  }
  visit(cause, "")
  return errors
}
