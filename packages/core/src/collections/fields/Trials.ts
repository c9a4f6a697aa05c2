/** A Standard Schema does not list its fields. So these functions let it read altered copies of a value. */
import { Array as Arr, Effect, Option } from "effect"
import { type Codec, runCodec } from "../Codec.ts"
import { listAlteredElements } from "./Differences.ts"
import { type Field, listSteps, type Path, readAt, toBytes, toCanonical, toPattern, withFields } from "./StoredJson.ts"

const trialText = "distkv trial"

/** A value that the schema of a known field refuses, or at least shows in its output. */
export const trialValue: unknown = [{ [trialText]: [] }, 0]

/** Each trial reads the whole value. So one field of many elements is tried in all of them at once. */
const maxSingleTrials = 8

/** A search ends after this many trials, so that its cost grows only with the size of the value. */
const maxTrials = 128

/** A group that fails its trial is split into this many parts at most. */
const maxParts = 8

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

/** Splits by the last name first, because the values of a record share a schema. One pattern is not split. */
const split = (fields: ReadonlyArray<Field>, pathOf: (field: Field) => Path): ReadonlyArray<ReadonlyArray<Field>> => {
  const byName = Map.groupBy(fields, (field) => toPattern(pathOf(field).slice(-1)))
  const groups = byName.size > 1 ? byName : Map.groupBy(fields, (field) => toPattern(pathOf(field)))
  return Arr.split(groups.values(), maxParts).map((part) => part.flat())
}

interface Selection {
  readonly ignored: ReadonlyArray<Field>
  /** The fields for which no trial was left. */
  readonly untried: ReadonlyArray<Field>
}

/** Those of the fields that make no difference to how the value reads, if they are set to `choose(field)`. */
export const selectIgnored = Effect.fnUntracedEager(function*(
  subject: Subject,
  fields: ReadonlyArray<Field>,
  choose: (field: Field) => unknown
): Effect.fn.Return<Selection> {
  const ignored: Array<ReadonlyArray<Field>> = []
  const untried: Array<ReadonlyArray<Field>> = []
  const queue = fields.length === 0 ? [] : [fields]
  for (const [trials, group] of queue.entries()) {
    if (trials >= maxTrials) untried.push(group)
    else if (yield* ignores(subject, group.map((field) => ({ ...field, value: choose(field) })))) ignored.push(group)
    else if (group.length > 1) {
      const parts = split(group, ({ path }) => path)
      if (parts.length > 1) queue.push(...parts)
      else if (group.length <= maxSingleTrials) queue.push(...group.map((field) => [field]))
      else untried.push(group)
    }
  }
  return { ignored: ignored.length === 1 ? ignored[0]! : ignored.flat(), untried: untried.flat() }
})

/** True if the schema converts this part as `Boolean` does, for which nonsense is as true as 1. */
const coercesToBoolean = Effect.fnUntracedEager(function*({ show }: Subject, path: Path): Effect.fn.Return<boolean> {
  for (const value of [trialText, 0, ""]) {
    if (readAt(yield* show([{ path, value }]), path) !== Boolean(value)) return false
  }
  return true
})

/** True if the schema reads this part as it reads nonsense. A transformation, such as `trim`, does not. */
export const fallsBack = Effect.fnUntracedEager(function*(subject: Subject, path: Path): Effect.fn.Return<boolean> {
  for (const value of [trialValue, trialText]) {
    if ((yield* subject.tryOut([{ path, value }])) === "same") return !(yield* coercesToBoolean(subject, path))
  }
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

const toArrayPath = ({ path }: Field): Path => path.slice(0, -1)

const listArraysAbove = ({ path }: Field): ReadonlyArray<Path> =>
  path.flatMap((step, depth) => typeof step === "number" ? [path.slice(0, depth)] : [])

/**
 * The patterns of the arrays whose view does not tell how each stored element reads, for example because the schema
 * sorts them. For each bit of an index, the elements that have it are replaced by their views. If an element has
 * moved, one of those trials reads differently.
 *
 * Only the arrays above the fields `atStake` are tried. One for which no trial is left counts as reordered.
 */
export const findReordered = Effect.fnUntracedEager(function*(
  { json, tryOut }: Subject,
  view: unknown,
  atStake: ReadonlyArray<Field>
): Effect.fn.Return<ReadonlySet<string>> {
  const reordered = new Set<string>()
  const wanted = new Set(atStake.flatMap(listArraysAbove).map(toPattern))
  if (wanted.size === 0) return reordered
  const altered = listAlteredElements({ path: [], value: json }, view)
    .filter((element) => wanted.has(toPattern(toArrayPath(element))))
  let trials = 0
  const areInPlace = Effect.fnUntracedEager(function*(elements: ReadonlyArray<Field>): Effect.fn.Return<boolean> {
    for (let bit = 1;; bit *= 2) {
      const some = elements.filter(({ path }) => ((Number(path.at(-1)) + 1) & bit) !== 0)
      if (some.length === 0) return true
      if (++trials > maxTrials || (yield* tryOut(some)) !== "same") return false
    }
  })
  // The view of an element would hide the trial of an array within it, so each level has its own trials.
  const queue: Array<ReadonlyArray<Field>> = [...Map.groupBy(altered, (one) => listArraysAbove(one).length).values()]
  for (const elements of queue) {
    if (yield* areInPlace(elements)) continue
    const parts = trials < maxTrials ? split(elements, toArrayPath) : []
    if (parts.length > 1) queue.push(...parts)
    else for (const element of elements) reordered.add(toPattern(toArrayPath(element)))
  }
  return reordered
})
