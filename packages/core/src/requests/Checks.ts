/** Checks of callers' arguments. Callers without types may pass anything. */
import type { CallOptions, WriteOptions } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import { findUnknownName } from "../domain/calls/Capture.ts"
import { maxWideTxnOperations } from "../domain/Command.ts"
import { isKey, type Key, keyRule } from "../domain/Entry.ts"
import { type LeaseId, maxTtlMs } from "../domain/Lease.ts"
import { defaultTimeoutMs, type DurationInput, millisOf } from "../domain/Milliseconds.ts"
import { maxCallMs } from "../domain/PeerMessage.ts"
import type { Revision } from "../domain/Position.ts"

export const invalid = (message: string): InvalidRequest => new InvalidRequest({ message })

/** A checked value, or the error that refuses it. */
export type Checked<A> = A | InvalidRequest

/** The names of the options of every call, and of every write. */
export const callNames = ["timeout"] as const satisfies ReadonlyArray<keyof CallOptions>
export const writeNames = [...callNames, "idempotencyKey"] as const satisfies ReadonlyArray<keyof WriteOptions>

/** Reads a caller's duration as milliseconds. `name` is the option's name. The range is not checked. */
export const readMillis = (name: string, input: DurationInput): Checked<number> => {
  const ms = millisOf(input)
  if (!Number.isNaN(ms)) return ms
  const given = typeof input === "string" ? ` ${JSON.stringify(input.slice(0, 40))}` : ""
  return invalid(
    `${name}${given} is not a duration: write "500ms", "30s", "5m", "1h", "7d" or milliseconds as a number`
  )
}

/** The time until the deadline in milliseconds. An option that is not among `names` is refused, never ignored. */
export const checkTimeout = (names: ReadonlySet<string>, options: CallOptions | undefined): Checked<number> => {
  if (options !== undefined && !isObject(options)) return invalid("options must be an object")
  const unknown = findUnknownName(options, names)
  if (unknown !== undefined) return invalid(`unknown option ${JSON.stringify(unknown)}`)
  if (options?.timeout === undefined) return defaultTimeoutMs
  const ms = readMillis("timeout", options.timeout)
  if (typeof ms !== "number") return ms
  return ms > 0 && ms <= maxCallMs ? ms : invalid("timeout must be more than 0 and at most 60 seconds")
}

export const isObject = (value: unknown): value is object =>
  typeof value === "object" && value !== null && !Array.isArray(value)

export const checkFlag = (name: string, value: boolean | undefined): Checked<boolean> =>
  value === undefined || typeof value === "boolean" ? value ?? false : invalid(`${name} must be true or false`)

export const checkRevision = (name: string, value: number | undefined, least: number): Checked<Revision | null> => {
  if (value === undefined) return null
  return Number.isSafeInteger(value) && value >= least
    ? value as Revision
    : invalid(`${name} must be a whole number of at least ${least}`)
}

/** A time to live in whole milliseconds. */
export const ttlOf = (ttl: DurationInput): Checked<number> => {
  const exact = readMillis("ttl", ttl)
  if (typeof exact !== "number") return exact
  const ms = Math.ceil(exact)
  return ms >= 1 && ms <= maxTtlMs ? ms : invalid("ttl must be more than 0 and at most ten years")
}

export const leaseOf = (id: number): Checked<LeaseId> =>
  Number.isSafeInteger(id) && id > 0
    ? id as LeaseId
    : invalid("a lease must be a whole number from 1 to 2^53 - 1")

/** The type of a wrong argument, such as "a number". It never shows the value, which may be a secret. */
export const describeType = (given: unknown): string => {
  if (given === undefined || given === null) return String(given)
  if (Array.isArray(given)) return "an array"
  if (typeof given !== "object") return `a ${typeof given}`
  return "then" in given && typeof given.then === "function" ? "a Promise" : "an object"
}

/** Refuses an argument that must be a string. `rule` is the message for a string that does not fit. */
export const refuseText = (name: string, given: unknown, rule: string): InvalidRequest =>
  invalid(typeof given === "string" ? rule : `${name} must be a string, but is ${describeType(given)}`)

export const keyOf = (key: string): Checked<Key> =>
  typeof key === "string" && isKey(key)
    ? key as Key
    : refuseText("a key", key, keyRule)

export const checkKeys = (keys: ReadonlyArray<string>): Checked<ReadonlyArray<Key>> => {
  if (!Array.isArray(keys) || keys.length > maxWideTxnOperations) {
    return invalid(`one call reads an array of at most ${maxWideTxnOperations} keys`)
  }
  const checked: Array<Key> = []
  for (const key of keys) {
    const one = keyOf(key)
    if (one instanceof InvalidRequest) return one
    checked.push(one)
  }
  return checked
}

export const checkBound = (name: string, bound: string | undefined): Checked<string | null> => {
  if (bound === undefined) return null
  // A bound can be empty, unlike a key. It has the length limit of a key, so that it fits into a command.
  return typeof bound === "string" && (bound === "" || isKey(bound))
    ? bound
    : refuseText(name, bound, `${name} must be a well-formed string of at most 1024 UTF-8 bytes`)
}
