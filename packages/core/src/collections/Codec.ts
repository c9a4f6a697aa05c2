/** Converts the values of a collection to bytes and back. */
import { Context, Effect, Equal, Exit, References, Result, Schema, Tracer } from "effect"
import { InvalidRequest } from "../DistKvError.ts"
import { nameThrown } from "../domain/calls/nameThrown.ts"
import { isByteArray } from "../domain/calls/Realms.ts"
import { type Checked, invalid } from "../requests/Checks.ts"
import { checkValue } from "../requests/WriteChecks.ts"
import { copyValue } from "./Copy.ts"
import type { Baseline } from "./fields/Baseline.ts"
import { writeJson } from "./Json.ts"

/** A stored value that a write replaces. */
export interface ReplacedValue {
  readonly bytes: Uint8Array
  /** What a function has not seen of it. It is left out until a collection has read the value. */
  readonly reading?: { readonly codec: object; readonly baseline: Baseline | null }
}

/** What an update has made its value from. */
export type Replaced<A> = ReplacedValue | { readonly initial: A }

/**
 * Reads values of type `A` and writes values of type `In`. The error is the reason, as text.
 *
 * A codec returns an `Exit` if it has the result at once, as `Effect.succeed` and `Effect.fail` do. Only then can
 * `op.set` use it.
 */
export interface Codec<A, In = A> {
  readonly encode: (value: In, replaced?: Replaced<A>) => Effect.Effect<Uint8Array, string>
  /** For `op.set`, if the codec can have the result at once more often than `encode` does. */
  readonly encodeNow?: (value: In) => Effect.Effect<Uint8Array, string>
  readonly decode: (bytes: Uint8Array) => Effect.Effect<A, string>
  /** Compares two results of `decode`. Only a codec with a schema has it. */
  readonly isSame?: (a: A, b: A) => boolean
  /** A result of `decode` as a JSON tree, if possible in the stored shape. It comes with `isSame`. */
  readonly toView?: (value: A) => Effect.Effect<unknown, string>
  /** What a write would store for `bytes`, which were read as `value`. The default is to encode that value. */
  readonly normalize?: (bytes: Uint8Array, value: A) => Effect.Effect<Uint8Array, string>
}

/** How a value is stored: as JSON, as the string that it encodes to, or as the bytes that it encodes to. */
export type ValueFormat = "json" | "text" | "bytes"

const attempt = <A>(f: () => A, describe: (thrown: unknown) => string): Effect.Effect<A, string> => {
  const result = Result.try(f)
  return Result.isSuccess(result) ? Effect.succeed(result.success) : Effect.fail(describe(result.failure))
}

/** A byte order mark is part of a text. Before JSON, which an editor may have written, it is skipped. */
const exactUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true })
const utf8 = new TextDecoder("utf-8", { fatal: true })
const notUtf8 = (): string => "the value is not valid UTF-8"

const toBytes = (value: Uint8Array | string): Effect.Effect<Uint8Array, string> => {
  const bytes = checkValue(value, Infinity)
  return bytes instanceof InvalidRequest ? Effect.fail(bytes.message) : Effect.succeed(bytes)
}

const plainCodecs: Readonly<Record<ValueFormat, Codec<unknown>>> = {
  json: {
    encode: (value) => Result.match(writeJson(value), { onSuccess: toBytes, onFailure: Effect.fail }),
    // The parser's own message quotes the value, which may be a secret.
    decode: (bytes) =>
      Effect.flatMapEager(
        attempt(() => utf8.decode(bytes), notUtf8),
        (text) => attempt((): unknown => JSON.parse(text), () => "the value is not valid JSON")
      )
  },
  text: {
    encode: (value) => typeof value === "string" ? toBytes(value) : Effect.fail('the format "text" needs a string'),
    decode: (bytes) => attempt(() => exactUtf8.decode(bytes), notUtf8)
  },
  bytes: {
    encode: (value) =>
      isByteArray(value)
        ? Effect.succeed(new Uint8Array(value))
        : Effect.fail('the format "bytes" needs a Uint8Array'),
    decode: Effect.succeed
  }
}

/** The codec of a format, without a schema. */
export const plainCodec = (format: ValueFormat = "json"): Checked<Codec<unknown>> =>
  Object.hasOwn(plainCodecs, format) ? plainCodecs[format] : invalid('format must be "json", "text" or "bytes"')

/** Turns whatever a codec throws into a reason, so that one value cannot end a watch. */
export const runCodec = <From, To>(
  convert: (from: From) => Effect.Effect<To, string>,
  from: From,
  describe: (thrown: unknown) => string = String
): Effect.Effect<To, string> => {
  const converted = Effect.flatMapEager(attempt(() => convert(from), describe), (effect) => effect)
  const isSettled = Exit.isExit(converted) && !Exit.hasDies(converted)
  return isSettled ? converted : Effect.catchDefect(converted, (defect) => Effect.fail(describe(defect)))
}

/** `runCodec` for a stored value, which the reason must not quote. */
export const runDecoder = <A>(decode: Codec<A>["decode"], bytes: Uint8Array): Effect.Effect<A, string> =>
  runCodec(decode, bytes, nameThrown)

const toReason = <A>(converted: Effect.Effect<A, Schema.SchemaError>): Effect.Effect<A, string> =>
  Effect.mapErrorEager(converted, ({ message }) => message)

/** With JSON, types that JSON lacks, such as `Date`, `Option` and `bigint`, get the JSON form of their Schema. */
export const schemaCodec = <A, R>(
  schema: Schema.Codec<A, unknown, R, R>,
  format: ValueFormat,
  context: Context.Context<R>
): Checked<Codec<A>> => {
  const plain = plainCodec(format)
  if (plain instanceof InvalidRequest) return plain
  const stored: Schema.Codec<A, unknown, R, R> = format === "json" ? Schema.toCodecJson(schema) : schema
  // A Schema gets the services that its collection was made with. All else, also the span, is that of each call.
  const services = Context.omit(Tracer.ParentSpan, References.CurrentLogAnnotations)(context) as Context.Context<R>
  const provide = <To, E>(converted: Effect.Effect<To, E, R>): Effect.Effect<To, E> =>
    Exit.isExit(converted) ? converted as Effect.Effect<To, E> : Effect.provideContext(converted, services)
  const encodeLater = Schema.encodeUnknownEffect(stored)
  const encodeAtOnce = Schema.encodeUnknownExit(stored.pipe(Schema.middlewareEncoding(provide)))
  const decode = Schema.decodeUnknownEffect(stored)
  const encode = (value: A) => {
    const encoded = encodeLater(value)
    // A Schema that waits reads its later fields when the caller may have changed them.
    const own = Exit.isExit(encoded) ? encoded : encodeLater(copyValue(value))
    return Effect.flatMapEager(toReason(provide(own)), plain.encode)
  }
  return {
    encode,
    isSame: Equal.equals,
    toView: (value) => toReason(provide(encodeLater(value))),
    encodeNow: (value) => {
      const exit = encodeAtOnce(value)
      // A Schema that waits dies there.
      return Exit.hasDies(exit) ? encode(value) : Effect.flatMapEager(toReason(exit), plain.encode)
    },
    // All results of a Schema may share one default.
    decode: (bytes) =>
      Effect.flatMapEager(plain.decode(bytes), (json) => Effect.mapEager(toReason(provide(decode(json))), copyValue))
  }
}
