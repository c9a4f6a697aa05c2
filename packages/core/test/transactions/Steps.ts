/** Random functions for transactions, as lists of steps, and a naive model that runs them on a map. */
import { type Entry, type Transaction, type TransactionError, type TransactionListOptions } from "@distkv/core"
import type { Prng } from "@distkv/simulator"
import { Effect, Option } from "effect"

export type Step =
  | { readonly _tag: "get"; readonly keys: ReadonlyArray<string> }
  | { readonly _tag: "list"; readonly options: TransactionListOptions }
  | { readonly _tag: "set"; readonly key: string; readonly value: string; readonly ttl: number | undefined }
  | { readonly _tag: "delete"; readonly key: string }
  | { readonly _tag: "sleep"; readonly ms: number }

export const textOf = ({ value }: Entry): string => Buffer.from(value).toString()

/** Each value is unique. The shapes aim at lost updates, read skew, write skew, phantoms and reads of own writes. */
export const drawSteps = (random: Prng, id: string): ReadonlyArray<Step> => {
  const key = (): string => `k/${random.int(1, 6)}`
  const get = (...keys: ReadonlyArray<string>): Step => ({ _tag: "get", keys })
  const sleep = (): Step => ({ _tag: "sleep", ms: random.pick([1, 30, 200]) })
  const write = (key: string): Step =>
    random.chance(0.35)
      ? { _tag: "delete", key }
      : { _tag: "set", key, value: `${id}.${random.int(0, 999)}`, ttl: random.pick([undefined, undefined, 100]) }
  const list = (): Step => ({
    _tag: "list",
    options: {
      ...random.chance(0.5) ? { prefix: "k/" } : { from: key(), to: random.pick([key(), "k0"]) },
      ...random.chance(0.3) && { after: key() },
      limit: random.pick([1, 1, 2, 100]),
      reverse: random.chance(0.4)
    }
  })
  const [a, b] = [key(), key()]
  return random.pick([
    () => [get(a), sleep(), write(a)],
    () => [get(a), sleep(), get(b), list()],
    () => [get(a, b), sleep(), write(a)],
    () => [list(), sleep(), write(a)],
    () => [list(), sleep(), list(), get(b), write(a)],
    () => [write(a), write(b), list(), get(a), sleep(), write(b)],
    () => [write(a)]
  ])()
}

/** Returns what the function has seen in this step. */
export const perform = (tx: Transaction, step: Step): Effect.Effect<unknown, TransactionError> => {
  switch (step._tag) {
    case "get":
      return Effect.forEach(
        step.keys,
        (key) => Effect.map(tx.get(key), (entry) => Option.getOrUndefined(Option.map(entry, textOf))),
        { concurrency: "unbounded" }
      )
    case "list":
      return Effect.map(tx.list(step.options), ({ entries, more }) => [entries.map((e) => [e.key, textOf(e)]), more])
    case "set":
      return tx.set(step.key, step.value, { ttl: step.ttl })
    case "delete":
      return tx.delete(step.key)
    case "sleep":
      return Effect.sleep(step.ms)
  }
}

export const performOnModel = (state: Map<string, string>, step: Step): unknown => {
  if (step._tag === "get") return step.keys.map((key) => state.get(key))
  if (step._tag === "set") state.set(step.key, step.value)
  if (step._tag === "delete") state.delete(step.key)
  if (step._tag !== "list") return undefined
  const { after, from = "", limit = 0, reverse = false, to = "z" } = step.options
  const keys = [...state.keys()].sort()
    .filter((key) => key >= from && key < to && (after === undefined || (reverse ? key < after : key > after)))
  return [(reverse ? keys.toReversed() : keys).slice(0, limit).map((key) => [key, state.get(key)]), keys.length > limit]
}
