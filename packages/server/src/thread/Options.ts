/** Carries options to another thread. A structured clone would lose the value of a `Redacted` and of a `Duration`. */
import { InvalidRequest } from "@distkv/core"
import { wasHidden } from "@distkv/core/internal"
import { Duration, Effect, Predicate, Redacted } from "effect"
import { refuseThread } from "./Refusals.ts"

/** Each packed object is a pair, so that no given value can be mistaken for another kind. */
type Pair =
  | readonly ["list", ReadonlyArray<unknown>]
  | readonly ["record", ReadonlyArray<readonly [string, unknown]>]
  | readonly ["secret", unknown]
  | readonly ["duration", Duration.Input]

const isPlain = (value: object): boolean => [Object.prototype, null].includes(Object.getPrototypeOf(value))

/** True for a method, or for the result of a getter that can be no option. */
const isClassMember = (value: unknown): boolean =>
  Predicate.isObjectKeyword(value) && !isPlain(value) && !Array.isArray(value) && !Duration.isDuration(value) &&
  !Redacted.isRedacted(value)

const pack = (value: unknown, path: ReadonlyArray<string>, outer: ReadonlyArray<object>): unknown => {
  const refuse = (flaw: string) =>
    refuseThread(`the option ${path.join(".")} ${flaw}, which cannot be passed to the node's thread`, "give plain data")
  if (typeof value === "function" || typeof value === "symbol") throw refuse(`is a ${typeof value}`)
  if (!Predicate.isObjectKeyword(value)) return value
  if (outer.includes(value)) throw refuse("contains itself")
  const inner = (name: string | number, one: unknown) => pack(one, [...path, String(name)], [...outer, value])
  if (Redacted.isRedacted(value)) return ["secret", inner("value", Redacted.value(value))] satisfies Pair
  if (Duration.isDuration(value)) {
    return [
      "duration",
      Duration.isFinite(value) ? Duration.toNanosUnsafe(value) : Duration.toMillis(value)
    ] satisfies Pair
  }
  if (Array.isArray(value)) return ["list", value.map((one, index) => inner(index, one))] satisfies Pair
  if (!isPlain(value)) throw refuse("is an instance of a class")
  const fields = Object.entries(value).filter(([name, one]) => !wasHidden(value, name) || !isClassMember(one))
  return ["record", fields.map(([name, one]) => [name, inner(name, one)] as const)] satisfies Pair
}

/** Packs each part of a plan. An error names an option by its path within `options`, which comes first. */
export const packPlan = (plan: { readonly options: object }): Effect.Effect<unknown, InvalidRequest> =>
  Effect.suspend(() => {
    try {
      const parts = Object.entries({ ...plan, options: { ...plan.options } })
      return Effect.succeed(["record", parts.map(([name, part]) => [name, pack(part, [], [])] as const)] satisfies Pair)
    } catch (error) {
      return error instanceof InvalidRequest ? Effect.fail(error) : Effect.die(error)
    }
  })

export const unpack = (packed: unknown): unknown => {
  if (!Array.isArray(packed)) return packed
  const [kind, content] = packed as unknown as Pair
  switch (kind) {
    case "list":
      return content.map(unpack)
    case "record":
      return Object.fromEntries(content.map(([name, one]) => [name, unpack(one)]))
    case "secret":
      return Redacted.make(unpack(content))
    case "duration":
      return Duration.fromInputUnsafe(content)
  }
}
