/** Parameters, headers and failures that several calls have in common. */
import { Result, Schema, SchemaTransformation } from "effect"
import { HttpApiSchema } from "effect/http-api"
import { ProblemJson, problemType } from "../contract/Problem.ts"
import { parseTimeoutText } from "../contract/Timeout.ts"

/** A whole number in a query. */
export const integer = (expected: string) =>
  Schema.String.check(Schema.isPattern(/^[0-9]{1,15}$/, { expected })).pipe(
    Schema.decodeTo(Schema.Int, SchemaTransformation.transform<number, string>({ decode: Number, encode: String }))
  )

export const Flag = Schema.Literals(["true", "false"]).pipe(
  Schema.decodeTo(
    Schema.Boolean,
    SchemaTransformation.transform<boolean, "true" | "false">({
      decode: (text) => text === "true",
      encode: (flag) => (flag ? "true" : "false")
    })
  )
)

const Timeout = Schema.String.check(
  Schema.makeFilter((text: string) => {
    const parsed = parseTimeoutText(text)
    return Result.isSuccess(parsed) || parsed.failure.message
  })
).annotate({ description: "The deadline of the whole call, like 250ms, 5s or 1m. Default: 5s; maximum: 60s." }).pipe(
  Schema.decodeTo(
    Schema.Int,
    SchemaTransformation.transform<number, string>({
      decode: (text) => Result.getOrElse(parseTimeoutText(text), () => 0),
      encode: (ms) => `${ms}ms`
    })
  )
)

export const timeout = { timeout: Schema.optionalKey(Timeout) }

export const reading = {
  ...timeout,
  consistency: Schema.optionalKey(Schema.Literals(["linearizable", "lease", "stale"])),
  minRevision: Schema.optionalKey(integer("a revision as a decimal number")),
  atRevision: Schema.optionalKey(integer("a revision as a decimal number"))
}

const problemWith = (status: number) =>
  ProblemJson.annotate({ identifier: `Problem${status}` }).pipe(
    HttpApiSchema.asJson({ contentType: problemType }),
    HttpApiSchema.status(status)
  )

const problems = new Map<number, ReturnType<typeof problemWith>>()

/** The failure with this status. Each has one Schema, so that the OpenAPI document contains it once. */
export const problem = (status: number) => {
  let known = problems.get(status)
  if (known === undefined) problems.set(status, known = problemWith(status))
  return known
}

/** A positive number as text. */
export const count = (expected: string) => Schema.String.check(Schema.isPattern(/^[1-9][0-9]{0,15}$/, { expected }))

export const refused = [problem(400), problem(401), problem(403)] as const
export const readFailures = [...refused, problem(429), problem(503), problem(504)] as const
export const writeFailures = [...readFailures, problem(409), problem(410), problem(413), problem(507)] as const
export const clusterFailures = [...readFailures, problem(404), problem(409), problem(413), problem(415)] as const

export const idempotency = {
  "idempotency-key": Schema.optionalKey(
    Schema.String.annotate({
      description: "`<session>:<number>`. A write that is sent again with the same key takes effect only once."
    })
  )
}
