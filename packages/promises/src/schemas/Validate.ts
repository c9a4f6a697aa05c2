/** Checks values with a Standard Schema. */
import { Copier, nameThrown } from "@distkv/core/internal/contract"
import { Effect, Predicate } from "effect"
import type { StandardSchema, Validation } from "../api/StandardSchema.ts"
import { invalid, toError } from "../running/Failures.ts"
import type { Tree } from "./Trees.ts"

/** Fails with the reason as text. The Effect is an `Exit` unless the schema is asynchronous. */
export type Validate<A> = (value: unknown) => Effect.Effect<A, string>

/** Where a value comes from. A schema's messages may quote it, so the reason for a stored one has none of them. */
type Source = "given" | "stored"

/** Zod, Valibot and ArkType name the type that they expected. A longer text may quote the value. */
const describeDiscreetly = (issue: object): string =>
  "expected" in issue && typeof issue.expected === "string" && /^(an? )?\w+$/.test(issue.expected)
    ? `expected ${issue.expected}`
    : "refused by the schema"

const toEffect = <A>(result: Validation<A>, source: Source): Effect.Effect<A, string> => {
  if (result.issues === undefined) return Effect.succeed(result.value)
  const reasons = Array.from(result.issues, (issue) => {
    const place = Array.from(issue.path ?? [], (step) => String(typeof step === "object" ? step.key : step)).join(".")
    const message = source === "given" ? issue.message : describeDiscreetly(issue)
    return place === "" ? message : `${place}: ${message}`
  })
  return Effect.fail(reasons.join("; "))
}

/**
 * Copies each output, because Zod and Valibot share a default or a fallback among all their results. A part that one
 * output has twice may be such a default, and then a second output has it too. Otherwise a transformation has meant it.
 */
const copying = <A>(validate: Validate<A>): Validate<A> => (input) =>
  Effect.flatMapEager(validate(input), (output) => {
    const first = new Copier()
    const copy = first.copy(output)
    return !first.hasRepeats ? Effect.succeed(copy) : Effect.mapEager(validate(input), (again) => {
      const second = new Copier()
      second.copy(again)
      return new Copier((part) => !second.hasMet(part)).copy(output)
    })
  })

/** Without a schema, every value is valid. Throws if `schema` is something else. */
export const makeValidate = <A>(schema: StandardSchema<unknown, A> | undefined, source: Source): Validate<A> => {
  if (schema === undefined) return (value) => Effect.succeed(value as A)
  // Callers without types may pass anything.
  const standard = (schema as Partial<typeof schema> | null)?.["~standard"]
  if (typeof standard?.validate !== "function") {
    throw toError(invalid(
      "the schema must be a Standard Schema, as those of Zod, Valibot and ArkType are; " +
        "convert one of Effect with Schema.toStandardSchemaV1"
    ))
  }
  const describe = source === "given" ? String : nameThrown
  return copying((value) => {
    try {
      const result = standard.validate(value)
      if (!Predicate.isPromise(result)) return toEffect(result, source)
      const settled = result.then((later) => toEffect<A>(later, source), (error) => Effect.fail(describe(error)))
      return Effect.flatten(Effect.promise(() => settled))
    } catch (error) {
      return Effect.fail(describe(error))
    }
  })
}

/** Gives the schema's output as a tree. */
export type Read = Validate<Tree>

/** For an input that is only tried out: null if the schema refuses it. */
export const tryReading = (read: Read, input: unknown): Effect.Effect<{ readonly tree: Tree } | null> =>
  Effect.matchEager(read(input), { onSuccess: (tree) => ({ tree }), onFailure: () => null })
