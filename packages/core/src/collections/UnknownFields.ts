/**
 * Finds the stored fields that a write would drop only because its schema does not know them, and keeps them or warns.
 *
 * A Standard Schema does not list its fields, so they are found by trial: a field is unknown if the stored value reads
 * the same with something else in its place.
 *
 * Invariant (I227): a value with the kept fields reads as it does without them. So a known field can be removed.
 */
import { Effect, Option, Predicate } from "effect"
import { type Codec, jsonCodec, runCodec } from "./Codec.ts"
import { isPlainObject } from "./Json.ts"

interface Field {
  readonly path: ReadonlyArray<string>
  readonly value: unknown
}

/** A value that the schema of a known field refuses, or at least shows in its output. */
const trialValue = [{ "distkv trial": [] }, 0]

/** For a warning, no more fields than this are tried in one write. */
const maxTrialsForWarning = 8
/** A program may make a collection for each of its users. */
const maxWarnedPrefixes = 100

const warnedPrefixes = new WeakMap<object, Set<string>>()
const encoder = new TextEncoder()

const toBytes = (json: unknown): Uint8Array => encoder.encode(JSON.stringify(json))

/** The fields of `before` that `after` lacks, in the objects that both have. */
const listRemoved = (before: unknown, after: unknown, path: Field["path"] = []): ReadonlyArray<Field> => {
  if (!isPlainObject(before) || !isPlainObject(after)) return []
  const removed: Array<Field> = []
  for (const name of Object.keys(before)) {
    const value = before[name]
    if (!Object.hasOwn(after, name)) removed.push({ path: [...path, name], value })
    else if (typeof value === "object") {
      for (const field of listRemoved(value, after[name], [...path, name])) removed.push(field)
    }
  }
  return removed
}

/** True if the schema's output has the field, or has turned an object above it into an array, a Map or a Set. */
const isInOutput = (output: unknown, [name, ...rest]: Field["path"]): boolean => {
  if (name === undefined) return true
  if (!Predicate.isObjectKeyword(output)) return false
  if (Symbol.iterator in output && ("length" in output || "size" in output)) return true
  return Object.hasOwn(output, name) && isInOutput(Reflect.get(output, name), rest)
}

const addFields = (json: unknown, fields: ReadonlyArray<Field>): Uint8Array => {
  const copy: object = JSON.parse(JSON.stringify(json))
  for (const { path, value } of fields) {
    const parent = path.slice(0, -1).reduce<object>((part, name) => Reflect.get(part, name), copy)
    // An assignment to a field named __proto__ would change the prototype.
    Object.defineProperty(parent, path.at(-1)!, { value, enumerable: true })
  }
  return toBytes(copy)
}

/** Those of the fields that make no difference to how `json` reads, if they are set to `choose(field)`. */
const selectIgnored = Effect.fnUntracedEager(function*<A, In>(
  codec: Codec<A, In>,
  json: unknown,
  given: ReadonlyArray<Field>,
  choose: (field: Field) => unknown
): Effect.fn.Return<ReadonlyArray<Field>> {
  const read = (fields: ReadonlyArray<Field>): Effect.Effect<Option.Option<A>> =>
    Effect.matchEager(
      runCodec(codec.decode, addFields(json, fields.map((field) => ({ ...field, value: choose(field) })))),
      { onSuccess: Option.some, onFailure: Option.none }
    )
  const isSame = Option.makeEquivalence(codec.isSame!)
  const output = given.length === 0 ? Option.none() : yield* read([])
  if (Option.isNone(output)) return []
  const fields = given.filter(({ path }) => !isInOutput(output.value, path))
  if (fields.length === 0 || isSame(output, yield* read(fields))) return fields
  const ignored: Array<Field> = []
  for (const field of fields) {
    const tried = yield* read([field])
    // A default from the clock or from chance makes readings differ. Then it is enough that the schema accepts it.
    if (Option.isSome(tried) && (isSame(output, tried) || !isSame(output, yield* read([])))) ignored.push(field)
  }
  return ignored
})

export class UnknownFields<A, In> {
  private readonly prefix: string
  private readonly codec: Codec<A, In>
  private readonly keeps: boolean
  private readonly warned: Set<string>
  private warning: string | null = null

  /** The codec must store JSON, and have `isSame`. Unless it `keeps` the fields, it warns once per store and prefix. */
  constructor(store: object, prefix: string, codec: Codec<A, In>, keeps: boolean) {
    this.prefix = prefix
    this.codec = codec
    this.keeps = keeps
    this.warned = warnedPrefixes.get(store) ?? new Set()
    warnedPrefixes.set(store, this.warned)
  }

  /** The bytes to store when `next` replaces `stored`. Returns an `Exit` if the codec does. */
  carryOver(stored: Uint8Array, next: Uint8Array): Effect.Effect<Uint8Array, string> {
    if (!this.keeps && !this.mayWarn()) return Effect.succeed(next)
    // A transaction may replace a value that is no JSON, and so has no fields.
    const parsed = Effect.catchEager(jsonCodec.decode(stored), () => Effect.succeed(null))
    return Effect.flatMapEager(
      parsed,
      (before) =>
        Effect.flatMapEager(jsonCodec.decode(next), (after) =>
          Effect.mapEager(this.find(before, after), (fields) => {
            if (fields.length === 0) return next
            if (this.keeps) return addFields(after, fields)
            this.noteDropped(fields[0]!)
            return next
          }))
    )
  }

  /** Call it after a write. `carryOver` cannot log, because it runs within the synchronous function of `modify`. */
  warn(): Effect.Effect<void> {
    if (this.warning === null || !this.mayWarn()) return Effect.void
    this.warned.add(this.prefix)
    return Effect.logWarning(this.warning)
  }

  private mayWarn(): boolean {
    return this.warned.size < maxWarnedPrefixes && !this.warned.has(this.prefix)
  }

  private find(before: unknown, after: unknown): Effect.Effect<ReadonlyArray<Field>> {
    const removed = listRemoved(before, after)
    if (removed.length === 0) return Effect.succeed(removed)
    return Effect.flatMapEager(
      selectIgnored(this.codec, before, this.keeps ? removed : removed.slice(-maxTrialsForWarning), () => trialValue),
      (unknown) => selectIgnored(this.codec, after, unknown, ({ value }) => value)
    )
  }

  private noteDropped({ path }: Field): void {
    this.warning = `a write to the collection ${JSON.stringify(this.prefix)} has dropped the stored field ` +
      `${JSON.stringify(path.join("."))}, which its schema does not know. Give the collection ` +
      "keepUnknownFields: true to keep such fields, or false to drop them without this warning"
  }
}
