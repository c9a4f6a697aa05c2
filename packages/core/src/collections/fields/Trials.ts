/** A Standard Schema does not list its fields. So these functions let it read altered copies of a value. */
import { Effect, Option } from "effect"
import { type Codec, runCodec } from "../Codec.ts"
import { listAlteredElements } from "./Differences.ts"
import { type Field, listSteps, type Path, readAt, toBytes, toCanonical, toPattern, withFields } from "./StoredJson.ts"

const trialText = "distkv trial"

/** A value that the schema of a known field refuses, or at least shows in its output. */
export const trialValue: unknown = [{ [trialText]: [] }, 0]

/** Each trial reads the whole value. So one field of many elements is tried in all of them at once. */
const maxSingleTrials = 8

/** One value, and how the schema reads it. */
export interface Subject {
  readonly json: unknown
  /** How the value reads with these fields set. */
  readonly tryOut: (fields: ReadonlyArray<Field>) => Effect.Effect<"same" | "different" | "refused">
  /** The schema's output as JSON, with these fields set. Undefined if there is none. */
  readonly show: (fields: ReadonlyArray<Field>) => Effect.Effect<unknown>
}

/** Null if the schema refuses the value. */
export const readSubject = <A, In>(codec: Codec<A, In>, json: unknown): Effect.Effect<Subject | null> => {
  const read = (fields: ReadonlyArray<Field>): Effect.Effect<Option.Option<A>> =>
    Effect.matchEager(runCodec((tree) => codec.decode(toBytes(tree)), withFields(json, fields)), {
      onSuccess: Option.some,
      onFailure: Option.none
    })
  const toView = (output: Option.Option<A>): Effect.Effect<unknown> =>
    Option.isNone(output) ? Effect.void : Effect.catchEager(runCodec(codec.toView!, output.value), () => Effect.void)
  return Effect.mapEager(read([]), (output): Subject | null =>
    Option.isNone(output) ? null : {
      json,
      tryOut: (fields) =>
        Effect.mapEager(
          read(fields),
          (tried) => Option.isNone(tried) ? "refused" : codec.isSame!(output.value, tried.value) ? "same" : "different"
        ),
      show: (fields) => fields.length === 0 ? toView(output) : Effect.flatMapEager(read(fields), toView)
    })
}

/** A default from the clock or from chance makes all readings differ. Then it is enough that the schema accepts it. */
export const ignores = ({ tryOut }: Subject, fields: ReadonlyArray<Field>): Effect.Effect<boolean> =>
  Effect.flatMapEager(
    tryOut(fields),
    (result) =>
      result === "different"
        ? Effect.mapEager(tryOut([]), (again) => again !== "same")
        : Effect.succeed(result === "same")
  )

/** Those of the fields that make no difference to how the value reads, if they are set to `choose(field)`. */
export const selectIgnored = Effect.fnUntracedEager(function*(
  subject: Subject,
  fields: ReadonlyArray<Field>,
  choose: (field: Field) => unknown
): Effect.fn.Return<ReadonlyArray<Field>> {
  const areIgnored = (some: ReadonlyArray<Field>): Effect.Effect<boolean> =>
    ignores(subject, some.map((field) => ({ ...field, value: choose(field) })))
  if (fields.length === 0 || (yield* areIgnored(fields))) return fields
  const ignored: Array<ReadonlyArray<Field>> = []
  for (const group of Map.groupBy(fields, ({ path }) => toPattern(path)).values()) {
    if (group.length < fields.length && (yield* areIgnored(group))) ignored.push(group)
    else if (group.length > 1 && group.length <= maxSingleTrials) {
      for (const field of group) if (yield* areIgnored([field])) ignored.push([field])
    }
  }
  return ignored.flat()
})

/** True if the schema reads this part as it reads nonsense. A transformation, such as `trim`, does not. */
export const fallsBack = Effect.fnUntracedEager(function*({ tryOut }: Subject, path: Path): Effect.fn.Return<boolean> {
  for (const value of [trialValue, trialText]) if ((yield* tryOut([{ path, value }])) === "same") return true
  return false
})

/** True if the schema hands on any value of this field. */
export const passesOn = ({ show }: Subject, path: Path): Effect.Effect<boolean> =>
  Effect.mapEager(
    show([{ path, value: trialValue }]),
    (view) => toCanonical(readAt(view, path)) === toCanonical(trialValue)
  )

/** True for an object that declares some fields and hands on all others. A record of any values declares none. */
export const isLoose = Effect.fnUntracedEager(function*(subject: Subject, path: Path): Effect.fn.Return<boolean> {
  if (!(yield* passesOn(subject, [...path, trialText]))) return false
  const all = listSteps(readAt(subject.json, path)).map((name) => ({ path: [...path, name], value: trialValue }))
  return (yield* subject.tryOut(all)) === "refused"
})

/**
 * The patterns of the arrays whose view does not tell how each stored element reads, for example because the schema
 * sorts them. For each bit of an index, the elements that have it are replaced by their views. If an element has
 * moved, one of those trials reads differently.
 */
export const findReordered = Effect.fnUntracedEager(function*(
  { json, tryOut }: Subject,
  view: unknown
): Effect.fn.Return<ReadonlySet<string>> {
  const reordered = new Set<string>()
  const altered = listAlteredElements({ path: [], value: json }, view)
  for (const [pattern, elements] of Map.groupBy(altered, ({ path }) => toPattern(path.slice(0, -1)))) {
    for (let bit = 1; !reordered.has(pattern); bit *= 2) {
      const some = elements.filter(({ path }) => ((Number(path.at(-1)) + 1) & bit) !== 0)
      if (some.length === 0) break
      if ((yield* tryOut(some)) !== "same") reordered.add(pattern)
    }
  }
  return reordered
})
