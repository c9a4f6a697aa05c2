/** Checks the functions and Effects that callers pass. Callers without types often pass a Promise instead. */
import { Effect, Predicate } from "effect"
import type { InvalidRequest } from "../DistKvError.ts"
import { invalid } from "./Checks.ts"

const isKind = (value: unknown, kind: string): boolean => Object.prototype.toString.call(value) === `[object ${kind}]`

const isAsync = (value: unknown): boolean => Predicate.isPromiseLike(value) || isKind(value, "AsyncFunction")

const bodyRule = (call: string): string => `the body of ${call} must be an Effect, or a function that returns one`

export const refusePromiseBody = (call: string, detail = ""): InvalidRequest =>
  invalid(
    `${bodyRule(call)}, not a Promise or an async function${detail}. ` +
      'For async code, use "distkv/promises", or wrap it in Effect.promise'
  )

export const refuseOtherBody = (call: string): InvalidRequest => invalid(bodyRule(call))

/** Returns null if the body may be run. */
export const checkBody = (call: string, body: unknown): InvalidRequest | null => {
  if (isAsync(body)) return refusePromiseBody(call)
  const isPlainFunction = isKind(body, "Function")
  return isPlainFunction || Effect.isEffect(body) ? null : refuseOtherBody(call)
}

export const refuseAsyncChange = (call: string): InvalidRequest =>
  invalid(
    `the function of ${call} must return its result at once, not a Promise or an Effect: it may be called several ` +
      'times. For async work, use withLock, which takes an async function in "distkv/promises"'
  )

/** Checks the function of `modify` or `update`. Returns null if it may be called. */
export const checkChanger = (call: string, f: unknown): InvalidRequest | null => {
  if (isAsync(f)) return refuseAsyncChange(call)
  return typeof f === "function" ? null : invalid(`${call} needs a function`)
}

/** True if a function of `modify` or `update` has returned a Promise or an Effect in place of its result. */
export const isDeferred = (returned: unknown): boolean => Predicate.isPromiseLike(returned) || Effect.isEffect(returned)
