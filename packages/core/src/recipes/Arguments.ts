/** Checks the arguments of recipes. Callers without types may pass anything. */
import { type Duration, Effect, Predicate } from "effect"
import { InvalidRequest } from "../DistKvError.ts"
import type { LockOptions } from "../DistKvRecipes.ts"
import { utf8Length } from "../domain/Bytes.ts"
import { maxTtlMs } from "../domain/Lease.ts"
import { defaultTimeoutMs, millisOf } from "../domain/Milliseconds.ts"
import { maxCallMs } from "../domain/PeerMessage.ts"

type Checked<A> = Effect.Effect<A, InvalidRequest>

export const refuse = (message: string): Checked<never> => Effect.fail(new InvalidRequest({ message }))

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
  typeof name === "string" && name !== "" && name.isWellFormed() && utf8Length(name) <= maxNameBytes
    ? Effect.succeed({ prefix: `${kind}/${name}/`, title: `${kind} ${JSON.stringify(name)}` })
    : refuse(`the ${kind}'s name must be a well-formed string of 1 to ${maxNameBytes} UTF-8 bytes`)

export const checkOptions = (options: unknown, names: ReadonlyArray<string>): Checked<void> => {
  if (options === undefined) return Effect.void
  if (!Predicate.isObject(options)) return refuse("options must be an object")
  const unknown = Object.keys(options).find((name) => !names.includes(name))
  return unknown === undefined
    ? Effect.void
    : refuse(`unknown option ${JSON.stringify(unknown)}; the options are: ${names.join(", ")}`)
}

export const checkMillis = (input: Duration.Input, least: number, most: number, rule: string): Checked<number> => {
  const ms = Math.ceil(millisOf(input))
  return ms >= least && ms <= most ? Effect.succeed(ms) : refuse(rule)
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
    ttl: checkMillis(ttl, 1, maxTtlMs, "ttl must be more than 0 and at most ten years"),
    timeout: checkMillis(timeout, 1, maxCallMs, "timeout must be more than 0 and at most 60 seconds"),
    wait: checkMillis(wait, 0, Infinity, "wait must be a duration of 0 or more"),
    permits: Number.isSafeInteger(permits) && permits >= 1
      ? Effect.succeed(permits)
      : refuse("permits must be a whole number of at least 1")
  })
