/** A Standard Schema cannot encode. So a write stores its input, in the form in which it reads. */
import type { Codec, Replaced } from "@distkv/core/internal/contract"
import { Effect, Exit } from "effect"
import { types } from "node:util"
import type { StandardSchema } from "../api/StandardSchema.ts"
import type { ClockChecks } from "./ClockChecks.ts"
import { fixDefaults } from "./Defaults.ts"
import { KnownInputs } from "./KnownInputs.ts"
import { type Purpose, toNormalForm } from "./NormalForm.ts"
import { isSame, toTree } from "./Trees.ts"
import { checkUntouched, type Reading, readInitial } from "./Untouched.ts"
import { makeValidate, type Read } from "./Validate.ts"

const dateRemedy = " (JSON stores a Date as a string, so the schema must accept one, as z.coerce.date() does)"

/** The value is known to have no cycle, except below a `toJSON`. */
const hasDate = (value: unknown): boolean =>
  typeof value === "object" && value !== null &&
  ("toJSON" in value ? types.isDate(value) : Object.values(value).some(hasDate))

export const makeStandardCodec = <In, A>(
  schema: StandardSchema<In, A>,
  plain: Codec<unknown>,
  clockChecks: ClockChecks
): Codec<A, In> => {
  const [validate, validateStored] = [makeValidate(schema, "given"), makeValidate(schema, "stored")]
  // A schema may change its input in place, so each reading gets its own.
  const check = (input: unknown) => validate(types.isUint8Array(input) ? new Uint8Array(input) : input)
  const read: Read = (input) => Effect.mapEager(check(input), (output) => toTree(output))
  const readBytes = (bytes: Uint8Array): Effect.Effect<Reading, string> =>
    Effect.flatMapEager(
      plain.decode(bytes),
      (input) => Effect.mapEager(read(toTree(input)), (output) => ({ input, output }))
    )
  const known = KnownInputs.of(schema)
  const settle = Effect.fnUntracedEager(
    function*(bytes: Uint8Array, output: A, purpose: Purpose, replaced?: Replaced<A>) {
      const reading = { input: yield* plain.decode(bytes), output: toTree(output) }
      if (replaced !== undefined) {
        const readBefore = () =>
          "bytes" in replaced ? readBytes(replaced.bytes) : readInitial(read, toTree(replaced.initial), reading)
        yield* checkUntouched(read, readBefore, reading)
      }
      const fixed = yield* fixDefaults(schema, clockChecks, read, reading.input, reading.output)
      const normal = yield* toNormalForm(check, known, { input: fixed, output }, purpose)
      return normal === reading.input ? bytes : yield* plain.encode(normal)
    }
  )
  return {
    decode: (bytes) => Effect.flatMapEager(plain.decode(bytes), validateStored),
    isSame: (a, b) => isSame(toTree(a), toTree(b)),
    toView: (value) => Effect.succeed(toTree(value)),
    normalize: (bytes, value) => settle(bytes, value, "compare"),
    encode: (value, replaced) =>
      Effect.flatMapEager(plain.encode(value), (bytes) => {
        const checked = Effect.mapErrorEager(
          Effect.flatMapEager(plain.decode(bytes), check),
          (reason) => /\bdate\b/i.test(reason) && hasDate(value) ? reason + dateRemedy : reason
        )
        // Most values read as they were given. After a wait, the caller may have changed its own.
        return Effect.flatMapEager(
          checked,
          (output) =>
            Exit.isExit(checked) && isSame(value, output) && known.hasAll(output)
              ? Effect.succeed(bytes)
              : settle(bytes, output, "store", replaced)
        )
      })
  }
}
