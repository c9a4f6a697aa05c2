/** The cause of a failed attempt, as text that is stored with its element. */
import { Cause, Option, Predicate, Schema } from "effect"
import { PersistedQueue } from "effect/persistence"
import { textOf } from "./Layout.ts"

export interface Failure {
  readonly attempts: number
  readonly cause: string
}

/** The most characters of a cause that are stored with a failed element, and with one that waits for a retry. */
export const causeLength = { failed: 8192, retried: 512 }

const decodeObject = Schema.decodeOption(Schema.fromJsonString(Schema.Record(Schema.String, Schema.Unknown)))

/** Effect wraps the error of the queue's schema in an object without a message. */
export const describeCause = (cause: Cause.Cause<unknown>): string => {
  const wrapper = PersistedQueue.isDeadLetterCause(cause) ? Cause.squash(cause) : undefined
  return Cause.pretty(Predicate.hasProperty(wrapper, "cause") && Cause.isCause(wrapper.cause) ? wrapper.cause : cause)
}

/**
 * The value of a failed element's `settled` entry: its JSON with the field `failure`. A value that is not a JSON object
 * becomes the field `damaged`.
 */
export const addFailure = (stored: Uint8Array, failure: Failure): string => {
  const text = textOf(stored)
  return JSON.stringify({ ...Option.getOrElse(decodeObject(text), () => ({ damaged: text })), failure })
}
