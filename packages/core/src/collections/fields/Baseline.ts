/**
 * A stored value of which a function has not seen everything: its schema hides a field, or reads it otherwise.
 *
 * Invariant (I227): the write that replaces it changes only what the function has changed, and reads as a `set` of the
 * function's result would. Otherwise it is refused.
 */
import { Effect, Predicate, Result } from "effect"
import { type Codec, runCodec } from "../Codec.ts"
import { isPlainObject } from "../Json.ts"
import { findOrigins, markObjects, type Objects } from "./Marks.ts"
import { Merge } from "./Merge.ts"
import { findHidden, listObjects, type Place } from "./Places.ts"
import { isSameJson, parseRounded, parseStored, type Path, readField, toBytes } from "./StoredJson.ts"

export interface Baseline {
  readonly bytes: Uint8Array
  /** Fails if the schema cannot write what it has read. */
  readonly root: Result.Result<Place, string>
  readonly objects: Objects
}

/** True if the value has each part of the stored one as it is. Most do, and their writes need no baseline. */
const showsAll = (stored: unknown, value: unknown): boolean => {
  if (stored === value) return true
  if (Array.isArray(stored)) {
    return Array.isArray(value) && stored.length === value.length && stored.every((part, i) => showsAll(part, value[i]))
  }
  if (!isPlainObject(stored)) return Predicate.isDate(value) && value.toJSON() === stored
  if (!isPlainObject(value)) return false
  for (const name in stored) if (!showsAll(stored[name], readField(value, name))) return false
  return true
}

/** Call it before a function gets `value`, which was read from `bytes`. It marks the objects within, if it has to. */
export const takeBaseline = <A, In>(
  codec: Codec<A, In>,
  bytes: Uint8Array,
  value: A
): Effect.Effect<Baseline | null> => {
  const stored = parseStored(bytes)
  if (showsAll(stored, value)) return Effect.succeed(null)
  const normalize = (read: A) => codec.normalize?.(bytes, read) ?? codec.encode(read as unknown as In)
  return Effect.matchEager(runCodec(normalize, value), {
    onFailure: (reason) => ({ bytes, root: Result.fail(reason), objects: new Map() }),
    onSuccess: (normal) => {
      const root = { path: [], stored, known: parseRounded(normal) }
      if (isSameJson(stored, root.known)) return null
      const all = listObjects(root)
      // Objects without hidden fields are marked too, so that they do not pass for new ones.
      const marked = all.some((place) => findHidden(place) !== undefined) ? all : []
      const objects = new Map(marked.map((place) => [JSON.stringify(place.path), place]))
      if (objects.size > 0) markObjects(value, root.known, bytes, objects)
      return { bytes, root: Result.succeed(root), objects }
    }
  })
}

const describe = (path: Path | undefined): string =>
  path === undefined || path.length === 0 ? "the stored value" : `the stored field ${JSON.stringify(path.join("."))}`

const dropping = "a collection with keepUnknownFields: false drops such fields"

const readsTheSame = <A, In>({ decode, isSame }: Codec<A, In>, a: Uint8Array, b: Uint8Array): Effect.Effect<boolean> =>
  isSame === undefined ? Effect.succeed(true) : Effect.matchEager(
    Effect.flatMapEager(
      runCodec(decode, a),
      (first) => Effect.mapEager(runCodec(decode, b), (read) => isSame(first, read))
    ),
    { onSuccess: (same) => same, onFailure: () => false }
  )

/** The bytes to store in place of the baseline. `next` is what a `set` of `value` would store. */
export const keepUntouched = Effect.fnUntracedEager(function*<A, In>(
  codec: Codec<A, In>,
  { bytes, objects, root }: Baseline,
  value: In,
  next: Uint8Array,
  indexed: ReadonlyArray<Path>
): Effect.fn.Return<Uint8Array, string> {
  if (Result.isFailure(root)) {
    return yield* Effect.fail(
      `the schema cannot write the value that it has read (${root.failure}), so stored fields ` +
        `may be lost; ${dropping}`
    )
  }
  const written = parseStored(next)
  const origins = findOrigins(value, written, bytes, objects)
  for (const fillsAll of [false, true]) {
    const { lost, result } = new Merge(root.success, objects.values(), written, { origins, indexed, fillsAll })
    if (lost !== undefined) {
      return yield* Effect.fail(
        `it would lose ${describe(lost)}, which the schema does not read as it is stored. ` +
          "Nothing tells which object it belongs to, so spread the one that was read. Within a class, change it in place " +
          `with Object.assign, since a constructor copies it; ${dropping}`
      )
    }
    if (isSameJson(result, written)) return next
    const merged = toBytes(result)
    if (yield* readsTheSame(codec, next, merged)) return merged
  }
  const hidden = [root.success, ...objects.values()].map(findHidden).find((path) => path !== undefined)
  return yield* Effect.fail(
    "it would read differently beside the parts that the schema does not read as they are " +
      `stored, such as ${describe(hidden)}. Use set to replace the whole value; ${dropping}`
  )
})
