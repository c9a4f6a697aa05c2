/**
 * Finds the stored fields that a write would lose only because its schema does not know them, and keeps them or warns.
 * A field is unknown if the stored value reads the same with something else in its place.
 *
 * Invariant (I227): a value with the kept fields reads as it does without them. So a known field can be removed.
 */
import { Effect } from "effect"
import type { Codec, ReplacedValue } from "./Codec.ts"
import {
  type Differences,
  findDifferences,
  hasAllFields,
  isCovered,
  listMissing,
  listRarer,
  mayHavePartialCopy
} from "./fields/Differences.ts"
import { captureLayout, type Layouts } from "./fields/Layout.ts"
import { type LossCause, Losses } from "./fields/Losses.ts"
import { Places } from "./fields/Places.ts"
import {
  type Field,
  parseStored,
  type Path,
  readAt,
  toBytes,
  toCanonical,
  toPattern,
  withFields
} from "./fields/StoredJson.ts"
import {
  fallsBack,
  findReordered,
  ignores,
  isLoose,
  passesOn,
  readSubject,
  selectIgnored,
  type Subject,
  trialValue
} from "./fields/Trials.ts"

/** For one kind of warning, no more fields than this are tried in one write. */
const maxTrialsForWarning = 32

/** A stored value, compared with the one that replaces it. */
interface Comparison extends Omit<Differences, "hidden"> {
  readonly before: Subject
  readonly view: unknown
  readonly after: unknown
  readonly unknown: ReadonlyArray<Field>
  /** The missing fields that may be unknown. */
  readonly untried: ReadonlyArray<Field>
  readonly missing: ReadonlyArray<Field>
  readonly places: Places
}

const compare = Effect.fnUntracedEager(function*(
  before: Subject,
  after: unknown,
  layouts: Layouts
): Effect.fn.Return<Comparison> {
  const { json } = before
  const [root, view] = [{ path: [], value: json }, yield* before.show([])]
  const found: Differences = { hidden: [], altered: [], longNumbers: [] }
  findDifferences(root, view, after, found)
  const unknown = new Set<Field>()
  const undecided = new Set<string>()
  while (found.hidden.length > 0) {
    const hidden = found.hidden.splice(0)
    const selection = yield* selectIgnored(before, hidden, () => trialValue)
    for (const field of selection.ignored) unknown.add(field)
    for (const { path } of selection.untried) undecided.add(toPattern(path))
    // A field that the schema renames may have unknown fields of its own.
    for (const field of hidden) {
      if (!unknown.has(field)) findDifferences(field, undefined, undefined, { ...found, altered: [] })
    }
  }
  const known = withFields(json, Array.from(unknown, ({ path }) => ({ path, value: undefined })))
  const missing = listMissing([root], [after])
  const untried = undecided.size === 0 ? [] : missing.filter(({ path }) => undecided.has(toPattern(path)))
  const reordered = yield* findReordered(before, view, [...unknown, ...found.altered, ...found.longNumbers, ...missing])
  const places = new Places({ json, known, view, reordered }, after, layouts)
  return { ...found, before, view, after, places, unknown: [...unknown], untried, missing }
})

/** One field of each pattern for which the new value may have `expected(path)`, and which no warning has named. */
const selectSuspects = (
  { after, places }: Comparison,
  losses: Losses,
  fields: ReadonlyArray<Field>,
  expected: (path: Path) => unknown
): ReadonlyArray<Path> => {
  const suspects = new Map<string, Path>()
  for (const { path } of fields) {
    if (suspects.size === maxTrialsForWarning) break
    if (suspects.has(toPattern(path)) || !losses.isNew(path)) continue
    const place = places.find(path)
    if (place === "removed") continue
    if (place === "unmatched" || toCanonical(readAt(after, place)) === toCanonical(expected(path))) {
      suspects.set(toPattern(path), path)
    }
  }
  return [...suspects.values()]
}

/** These losses cannot be told from deliberate writes, so they are only reported. */
const noteOverwritten = Effect.fnUntracedEager(function*<A, In>(
  { codec, losses }: UnknownFields<A, In>,
  comparison: Comparison
): Effect.fn.Return<void> {
  const { after, altered, before, missing, places, view } = comparison
  for (const path of selectSuspects(comparison, losses, altered, (at) => readAt(view, at))) {
    if (!(yield* fallsBack(before, path))) continue
    if (codec.looksAt === undefined || (yield* codec.looksAt(toBytes(before.json), path))) losses.note("fallback", path)
  }
  const isShown = ({ path }: Field): boolean => readAt(view, path) !== undefined
  const hasPlace = ({ path }: Field): boolean => typeof places.find(path) !== "string"
  const rarer = missing.length > 0 || mayHavePartialCopy(before.json, after) ? listRarer(before.json, after) : []
  const shown = [
    ...missing.filter(isShown).filter(hasPlace),
    ...rarer.filter(isShown).filter((one) => hasPlace(one) || places.newObjects.mayLack(one.path))
  ]
  const omitted = selectSuspects(comparison, losses, shown, () => undefined)
  for (const siblings of Map.groupBy(omitted, (path) => toPattern(path.slice(0, -1))).values()) {
    if (!(yield* isLoose(before, siblings[0]!.slice(0, -1)))) continue
    for (const path of siblings) if (yield* passesOn(before, path)) losses.note("omitted", path)
  }
})

/** The fields to restore, at their places in the new value. It notes the others as lost. */
const placeFields = <A, In>(
  { keeps, losses }: UnknownFields<A, In>,
  { after, longNumbers, places, unknown, untried }: Comparison
): ReadonlyArray<Field> => {
  const place = ({ path, value }: Field, unwritten: unknown, cause: LossCause): ReadonlyArray<Field> => {
    const found = places.find(path)
    if (found === "removed" || (found !== "unmatched" && readAt(after, found) !== unwritten)) return []
    const isCertain = cause !== "untried" && found !== "unmatched" && !places.isAmbiguous(path)
    if (keeps && isCertain) return [{ path: found, value }]
    losses.note(cause, path)
    return []
  }
  return [
    ...unknown.flatMap((field) => place(field, undefined, keeps ? "unmatched" : "withoutOption")),
    ...untried.flatMap((field) => place(field, undefined, "untried")),
    ...longNumbers.flatMap((field) => place(field, Number(toCanonical(field.value)), "rounded"))
  ]
}

/** Null if there is nothing to add to the new value. */
const restore = Effect.fnUntracedEager(function*<A, In>(
  owner: UnknownFields<A, In>,
  stored: unknown,
  after: unknown,
  layouts: Layouts
): Effect.fn.Return<Uint8Array | null> {
  const before = yield* readSubject(owner.codec, stored)
  if (before === null) return null
  const comparison = yield* compare(before, after, layouts)
  const placed = placeFields(owner, comparison)
  yield* noteOverwritten(owner, comparison)
  const next = placed.length === 0 ? null : yield* readSubject(owner.codec, after)
  const { ignored: harmless, untried } = next === null
    ? { ignored: [], untried: [] }
    : yield* selectIgnored(next, placed, ({ value }) => value)
  // Fields that make no difference one by one may still make one together.
  const kept = new Set(next === null || harmless === placed || (yield* ignores(next, harmless)) ? harmless : [])
  for (const { path } of untried) owner.losses.note("untried", path)
  for (const field of placed) if (!kept.has(field)) owner.losses.note("conflicting", field.path)
  return kept.size === 0 ? null : toBytes(withFields(after, [...kept]))
})

export class UnknownFields<A, In> {
  readonly codec: Codec<A, In>
  readonly keeps: boolean
  readonly losses: Losses

  /** The codec must store JSON, and have `isSame` and `toView`. */
  constructor(store: object, prefix: string, codec: Codec<A, In>, keeps: boolean) {
    this.codec = codec
    this.keeps = keeps
    this.losses = new Losses(store, prefix)
  }

  /** The bytes to store when `value` replaces another. Returns an `Exit` if the codec does. */
  encode(value: In, replaced: ReplacedValue): Effect.Effect<Uint8Array, string> {
    const given = replaced.layouts ?? []
    // The caller may change its value while the codec waits.
    const written = captureLayout(given.some(({ size }) => size > 0) ? value : null)
    return Effect.flatMapEager(
      this.codec.encode(value, replaced),
      (next) => this.carryOver(replaced, next, { given, written })
    )
  }

  private carryOver({ bytes, output }: ReplacedValue, next: Uint8Array, layouts: Layouts): Effect.Effect<Uint8Array> {
    if (!this.keeps && !this.losses.hasRoom) return Effect.succeed(next)
    const [before, after] = [parseStored(bytes), parseStored(next)]
    // Most writes drop no field, and change only what the function has seen as it is stored. They need no trial.
    if (before === undefined || (hasAllFields(before, after) && isCovered(before, after, output))) {
      return Effect.succeed(next)
    }
    return Effect.mapEager(restore(this, before, after, layouts), (restored) => restored ?? next)
  }
}
