/** Checks the arguments of a test. One that was ignored would let the test pass without doing what it says. */
import { Predicate } from "effect"
import { showValue } from "./Texts.ts"

export const demand = (holds: boolean, message: string): void => {
  if (!holds) throw new TypeError(message)
}

export const checkChoice = (what: string, given: unknown, choices: ReadonlyArray<string>): void =>
  demand(choices.includes(given as string), `${what} ${showValue(given)} is unknown; use one of: ${choices.join(", ")}`)

export const checkNames = (what: string, given: unknown, names: ReadonlyArray<string>): void => {
  demand(Predicate.isObject(given), `${what} must be an object with some of: ${names.join(", ")}`)
  for (const name of Object.keys(given as object)) checkChoice(`in ${what}, the name`, name, names)
}

export const checkCount = (what: string, given: number, least: number, most?: number): void =>
  demand(
    Number.isSafeInteger(given) && given >= least && given <= (most ?? Infinity),
    `${what} must be a whole number from ${least} ${most === undefined ? "on" : `to ${most}`}, not ${showValue(given)}`
  )
