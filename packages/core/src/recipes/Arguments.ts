/** Checks the arguments of recipes. Callers without types may pass anything. */
import { Effect, Predicate } from "effect"
import { InvalidRequest } from "../DistKvError.ts"
import type { LockOptions } from "../DistKvRecipes.ts"
import { findUnknownName } from "../domain/calls/Capture.ts"
import { maxTtlMs } from "../domain/Lease.ts"
import { defaultTimeoutMs, type DurationInput } from "../domain/Milliseconds.ts"
import { maxCallMs } from "../domain/PeerMessage.ts"
import { readMillis, refuseText } from "../requests/Checks.ts"
import { countUtf8Bytes } from "../requests/Values.ts"

type Checked<A> = Effect.Effect<A, InvalidRequest>

export const refuse = (message: string): Checked<never> => Effect.fail(new InvalidRequest({ message }))

export const schemaRule = 'must be a Schema of Effect, such as Schema.String; for Zod and others, use "distkv/promises"'

/** Leaves room in a key for `election/`, a slash and a lease id. */
const maxNameBytes = 1000

export type QueueKind = "lock" | "election"

export interface QueueName {
  /** The prefix of the contenders' keys. */
  readonly prefix: string
  /** The name for messages, such as `lock "jobs"`. */
  readonly title: string
}

export const checkQueueName = (kind: QueueKind, name: string): Checked<QueueName> =>
  typeof name === "string" && name !== "" && name.isWellFormed() && countUtf8Bytes(name) <= maxNameBytes
    ? Effect.succeed({ prefix: `${kind}/${name}/`, title: `${kind} ${JSON.stringify(name)}` })
    : Effect.fail(
      refuseText(
        `the ${kind}'s name`,
        name,
        `the ${kind}'s name must be a well-formed string of 1 to ${maxNameBytes} UTF-8 bytes`
      )
    )

export const checkOptions = (options: unknown, names: ReadonlyArray<string>): Checked<void> => {
  if (options === undefined) return Effect.void
  if (!Predicate.isObject(options)) return refuse("options must be an object")
  const unknown = findUnknownName(options, new Set(names))
  return unknown === undefined
    ? Effect.void
    : refuse(`unknown option ${JSON.stringify(unknown)}; the options are: ${names.join(", ")}`)
}

/** `range` completes "it must be …". */
export const checkMillis = (
  name: string,
  input: DurationInput,
  least: number,
  most: number,
  range: string
): Checked<number> => {
  const exact = readMillis(name, input)
  if (typeof exact !== "number") return Effect.fail(exact)
  const ms = Math.ceil(exact)
  return ms >= least && ms <= most ? Effect.succeed(ms) : refuse(`${name} must be ${range}`)
}

/** Checked options with their defaults. Times are in milliseconds. */
export interface Terms {
  readonly ttl: number
  readonly timeout: number
  readonly wait: number
  readonly permits: number
}

export const checkTerms = (
  { permits = 1, timeout = defaultTimeoutMs, ttl = 30_000, wait = Infinity }: LockOptions = {}
): Checked<Terms> =>
  Effect.all({
    ttl: checkMillis("ttl", ttl, 1, maxTtlMs, "more than 0 and at most ten years"),
    timeout: checkMillis("timeout", timeout, 1, maxCallMs, "more than 0 and at most 60 seconds"),
    wait: checkMillis("wait", wait, 0, Infinity, "a duration of 0 or more"),
    permits: Number.isSafeInteger(permits) && permits >= 1
      ? Effect.succeed(permits)
      : refuse("permits must be a whole number of at least 1")
  })
