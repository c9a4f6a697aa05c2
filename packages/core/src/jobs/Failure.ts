/** The cause of a failed attempt, as text that is stored with its element. */
import { Option, Schema } from "effect"
import { textOf } from "../formats/JobRecord.ts"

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

/**
 * The value of a failed element's `settled` entry: its JSON with the field `failure`. A value that is not a JSON object
 * becomes the field `damaged`.
 */
export const addFailure = (stored: Uint8Array, failure: Failure): string => {
  const text = textOf(stored)
  return JSON.stringify({ ...Option.getOrElse(decodeObject(text), () => ({ damaged: text })), failure })
}
