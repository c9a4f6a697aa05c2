/** Checks values with a Standard Schema. */
import { Copier } from "@distkv/core/internal/contract"
import { Effect, Predicate } from "effect"
import type { StandardSchema, Validation } from "../api/StandardSchema.ts"
import { invalid, toError } from "../running/Failures.ts"
import type { Tree } from "./Trees.ts"

/** Fails with the reason as text. The Effect is an `Exit` unless the schema is asynchronous. */
export type Validate<A> = (value: unknown) => Effect.Effect<A, string>

const toEffect = <A>(result: Validation<A>): Effect.Effect<A, string> => {
  if (result.issues === undefined) return Effect.succeed(result.value)
  const reasons = Array.from(result.issues, ({ message, path = [] }) => {
    const place = Array.from(path, (step) => String(typeof step === "object" ? step.key : step)).join(".")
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
export const makeValidate = <A>(schema: StandardSchema<unknown, A> | undefined): Validate<A> => {
  if (schema === undefined) return (value) => Effect.succeed(value as A)
  // Callers without types may pass anything.
  const standard = (schema as Partial<typeof schema> | null)?.["~standard"]
  if (typeof standard?.validate !== "function") {
    throw toError(invalid(
      "the schema must be a Standard Schema, as those of Zod, Valibot and ArkType are; " +
        "convert one of Effect with Schema.toStandardSchemaV1"
    ))
  }
  return copying((value) => {
    try {
      const result = standard.validate(value)
      if (!Predicate.isPromise(result)) return toEffect(result)
      const settled = result.then(toEffect<A>, (error) => Effect.fail(String(error)))
      return Effect.flatten(Effect.promise(() => settled))
    } catch (error) {
      return Effect.fail(String(error))
    }
  })
}

/** Gives the schema's output as a tree. */
export type Read = Validate<Tree>

/** For an input that is only tried out: null if the schema refuses it. */
export const tryReading = (read: Read, input: unknown): Effect.Effect<{ readonly tree: Tree } | null> =>
  Effect.matchEager(read(input), { onSuccess: (tree) => ({ tree }), onFailure: () => null })
