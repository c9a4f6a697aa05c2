/** A Standard Schema cannot encode. So a write stores its input, once the stored form has been found to read well. */
import type { Codec, Replaced } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import { types } from "node:util"
import type { StandardSchema } from "../api/StandardSchema.ts"
import { fixDefaults } from "./Defaults.ts"
import { toTree } from "./Trees.ts"
import { checkUntouched, type Reading, readInitial } from "./Untouched.ts"
import { makeValidate, type Read } from "./Validate.ts"

const dateRemedy = " (JSON stores a Date as a string, so the schema must accept one, as z.coerce.date() does)"

/** The value is known to have no cycle, except below a `toJSON`. */
const hasDate = (value: unknown): boolean =>
  typeof value === "object" && value !== null &&
  ("toJSON" in value ? types.isDate(value) : Object.values(value).some(hasDate))

export const makeStandardCodec = <In, A>(schema: StandardSchema<In, A>, plain: Codec<unknown>): Codec<A, In> => {
  const validate = makeValidate(schema)
  // A schema may change its input in place, so each reading gets its own.
  const read: Read = (input) =>
    Effect.mapEager(validate(types.isUint8Array(input) ? new Uint8Array(input) : input), (output) => toTree(output))
  const readBytes = (bytes: Uint8Array): Effect.Effect<Reading, string> =>
    Effect.flatMapEager(
      plain.decode(bytes),
      (input) => Effect.mapEager(read(toTree(input)), (output) => ({ input, output }))
    )
  return {
    decode: (bytes) => Effect.flatMapEager(plain.decode(bytes), validate),
    encode: Effect.fnUntracedEager(function*(value: In, replaced?: Replaced<A>) {
      const bytes = yield* plain.encode(value)
      const remedy = hasDate(value) ? dateRemedy : ""
      const reading = yield* Effect.mapErrorEager(
        readBytes(bytes),
        (reason) => /\bdate\b/i.test(reason) ? reason + remedy : reason
      )
      if (replaced !== undefined) {
        const readBefore = () =>
          "bytes" in replaced ? readBytes(replaced.bytes) : readInitial(read, toTree(replaced.initial), reading)
        yield* checkUntouched(read, readBefore, reading)
      }
      const fixed = yield* fixDefaults(schema, read, reading.input, reading.output)
      return fixed === reading.input ? bytes : yield* plain.encode(fixed)
    })
  }
}
