/** Parses the query parameters that several calls have, and refuses unknown ones. */
import { idempotencyHeader, parseIdempotencyKey, parseTimeoutText } from "@distkv/client/internal"
import { type CallOptions, type Consistency, InvalidRequest, type WriteOptions } from "@distkv/core"
import { Result } from "effect"
import type { IncomingMessage } from "node:http"
import type { Query } from "./RequestTarget.ts"

type Parsed<A> = Result.Result<A, InvalidRequest>

const invalid = (message: string) => Result.fail(new InvalidRequest({ message }))

/** Refuses a query that has a parameter other than these. */
export const checkNames = (query: Query, allowed: ReadonlySet<string>): Parsed<void> => {
  for (const name of query.keys()) {
    if (!allowed.has(name)) return invalid(`unknown parameter ${JSON.stringify(name)}`)
  }
  return Result.void
}

/** `timeout`, or undefined if it is absent. */
export const timeoutOf = (query: Query): Parsed<number | undefined> => {
  const text = query.get("timeout")
  return text === undefined ? Result.succeed(undefined) : parseTimeoutText(text)
}

/** `consistency`, or undefined if it is absent. */
export const consistencyOf = (query: Query): Parsed<Consistency | undefined> => {
  const text = query.get("consistency")
  return text === undefined || text === "linearizable" || text === "lease" || text === "stale"
    ? Result.succeed(text)
    : invalid("consistency must be linearizable, lease or stale")
}

/** A decimal number that is a safe integer, or undefined if it is absent. */
export const integerOf = (query: Query, name: string): Parsed<number | undefined> => {
  const text = query.get(name)
  if (text === undefined) return Result.succeed(undefined)
  const value = /^[0-9]{1,16}$/.test(text) ? Number(text) : Number.NaN
  return Number.isSafeInteger(value)
    ? Result.succeed(value)
    : invalid(`${name} must be a decimal number of at most ${Number.MAX_SAFE_INTEGER}`)
}

/** `true` or `false`, or undefined if it is absent. */
export const booleanOf = (query: Query, name: string): Parsed<boolean | undefined> => {
  const text = query.get(name)
  if (text === undefined) return Result.succeed(undefined)
  return text === "true" ? Result.succeed(true) : text === "false" ? Result.succeed(false) : invalid(
    `${name} must be true or false`
  )
}

const callNames: ReadonlySet<string> = new Set(["timeout"])
const noOptions: Parsed<WriteOptions> = Result.succeed({})

/** The options of a call whose only parameter is `timeout`. */
export const callOptionsOf = (query: Query): Parsed<CallOptions> =>
  Result.map(Result.flatMap(checkNames(query, callNames), () => timeoutOf(query)), (timeout) => ({ timeout }))

/** The same for a write, which may have an idempotency key. */
export const writeOptionsOf = (query: Query, { headers }: IncomingMessage): Parsed<WriteOptions> =>
  query.size === 0 && headers[idempotencyHeader] === undefined ? noOptions : Result.gen(function*() {
    const { timeout } = yield* callOptionsOf(query)
    const idempotencyKey = yield* parseIdempotencyKey(headers[idempotencyHeader])
    return { timeout, ...(idempotencyKey === undefined ? {} : { idempotencyKey }) }
  })
