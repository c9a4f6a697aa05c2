/** The cause of a failed attempt, as text that is stored with its element. */
import { textOf } from "@distkv/core/internal/jobs"
import { Cause, Option, Schema } from "effect"
import { type ErrorFacts, listErrors } from "./ErrorFacts.ts"

export interface Failure {
  readonly attempts: number
  readonly cause: string
}

/** The most characters of a cause that are stored with a failed element, and with one that waits for a retry. */
export const causeLength = { failed: 8192, retried: 512 }

const decodeObject = Schema.decodeOption(Schema.fromJsonString(Schema.Record(Schema.String, Schema.Unknown)))

const decodeFailure = Schema.decodeOption(
  Schema.fromJsonString(Schema.Struct({ failure: Schema.Struct({ attempts: Schema.Int, cause: Schema.String }) }))
)

export const readFailure = (text: string): Failure | undefined => Option.getOrUndefined(decodeFailure(text))?.failure

export const shorten = (text: string, length: number): string =>
  text.length <= length ? text : `${text.slice(0, length - 1).toWellFormed()}…`

const formatTitle = ({ fields, relation, title }: ErrorFacts, length: number): string =>
  relation + shorten(title, length) + (fields === "" ? "" : ` (${shorten(fields, length)})`)

/** One line with the outermost and the innermost errors. Lists show only this, and a retried job stores little more. */
const summarize = (errors: ReadonlyArray<ErrorFacts>): string => {
  const chosen = errors.filter((_, index) => index < 2 || index >= errors.length - 2)
  for (let length = causeLength.retried;; length -= 16) {
    const line = chosen.map((error) => formatTitle(error, length)).join("; ").replaceAll(/\s+/g, " ")
    if (line.length < causeLength.retried) return line
  }
}

/** The errors of a cause with their codes and stacks, in at most `causeLength.failed` characters. It never throws. */
export const describeCause = (cause: Cause.Cause<unknown>): string => {
  const errors = listErrors(cause)
  if (errors.length === 0) return shorten(Cause.pretty(cause), causeLength.failed)
  const hidesFields = (error: ErrorFacts): boolean =>
    error.fields !== "" && formatTitle(error, Infinity) !== summarize([error])
  const summary = errors.length > 1 || errors.some(hidesFields) ? `${summarize(errors)}\n` : ""
  const share = Math.floor((causeLength.failed - summary.length + 1) / errors.length) - 1
  return summary + errors.map((error) => shorten(formatTitle(error, share) + error.frames, share)).join("\n")
}

/**
 * The value of a failed element's `settled` entry: its JSON with the field `failure`. A value that is not a JSON object
 * becomes the field `damaged`.
 */
export const addFailure = (stored: Uint8Array, failure: Failure): string => {
  const text = textOf(stored)
  return JSON.stringify({ ...Option.getOrElse(decodeObject(text), () => ({ damaged: text })), failure })
}
