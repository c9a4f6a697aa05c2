/** Refusals that no later attempt can overcome, and the texts that report them. */
import { InvalidRequest } from "@distkv/core"
import { Schema } from "effect"

const isInvalid = Schema.is(InvalidRequest)

export const isTooLarge = (error: unknown): error is InvalidRequest => isInvalid(error) && error.tooLarge === true

/** Refused credentials do not count: an operator can mend them. */
export const isFinalRefusal = (error: unknown): error is InvalidRequest =>
  isInvalid(error) && error.denied === undefined

/** The defect for something that is too large. `subject` is such as "the reply". */
export const makeSizeDefect = (subject: string, cause: InvalidRequest): Error =>
  new Error(`${subject} is too large to store; pass a reference instead: ${cause.message}`, { cause })

export const shorten = (text: string, length: number): string =>
  text.length <= length ? text : `${text.slice(0, length - 1).toWellFormed()}…`
