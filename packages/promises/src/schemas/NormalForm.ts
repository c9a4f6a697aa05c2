/**
 * Brings an input into the form in which it reads: without the fields that the schema lacks or derives, and with the
 * others as the schema gives them. A field that it declares stays even if the output lacks it, because it may matter
 * once another field has changed.
 *
 * Invariant (I234): the normal form reads exactly as the input does. Each change is tried before it is made.
 */
import { describeJsonLoss, isPlainObject, toGist } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import { isDeepStrictEqual, types } from "node:util"
import type { KnownInputs } from "./KnownInputs.ts"
import { type Observation, observe } from "./Observation.ts"
import { compare, type Difference, isSame, patch, type Path, readAt, toTree, type Tree } from "./Trees.ts"
import { tryReading, type Validate } from "./Validate.ts"

/** Reads with a schema, and leaves its output as it is. */
type Check = Validate<unknown>

/** To compare, an update also leaves out the declared fields that its function cannot see, and so keeps them. */
export type Purpose = "store" | "compare"

type Groups = ReadonlyArray<ReadonlyArray<Difference>>

/** A record may have thousands of names that the schema converts. What is not tried by then stays as it was given. */
const maxTrials = 128
/** The trials of converted fields read about this many characters. */
const maxTrialLength = 500_000
/** No field that a schema declares is likely to accept it. */
const oddValue = [[{ "": null }]]

const readOwn = (value: unknown, path: Path): unknown =>
  path.reduce<unknown>(
    (part, step) =>
      typeof part === "object" && part !== null && Object.hasOwn(part, step) ? Reflect.get(part, step) : undefined,
    value
  )

const isList = (value: object): value is Iterable<unknown> =>
  Array.isArray(value) || types.isSet(value) || types.isMap(value)

const isInstance = (value: unknown): value is object =>
  typeof value === "function" ||
  (typeof value === "object" && value !== null && !isPlainObject(value) && !isList(value) && !types.isDate(value))

/** An instance may hold data that no comparison sees. */
const hasInstance = (
  value: unknown,
  counts: (instance: object) => boolean = () => true,
  seen = new Set<unknown>()
): boolean => {
  if (isInstance(value)) return counts(value)
  if (typeof value !== "object" || value === null || seen.has(value)) return false
  seen.add(value)
  return (isList(value) ? [...value] : Object.values(value)).some((part) => hasInstance(part, counts, seen))
}

/** The removal of each field within a tree. It looks within those for which `isWanted` is false. */
const listFields = (tree: Tree, isWanted: (path: Path) => boolean, above: Path = []): ReadonlyArray<Difference> =>
  Array.isArray(tree)
    ? tree.flatMap((part, index) => listFields(part, isWanted, [...above, index]))
    : Object.entries(isPlainObject(tree) ? tree : {}).flatMap(([name, from]) => {
      const path = [...above, name]
      return isWanted(path) ? [{ path, from, to: undefined }] : listFields(from, isWanted, path)
    })

const listTexts = (from: Tree, path: Path): ReadonlyArray<Difference> =>
  typeof from === "string"
    ? [{ path, from, to: undefined }]
    : Object.entries(isPlainObject(from) ? from : {}).flatMap(([name, part]) => listTexts(part, [...path, name]))

const listNames = (tree: Tree): ReadonlyArray<string> =>
  typeof tree === "object" && tree !== null
    ? [...Array.isArray(tree) ? [] : Object.keys(tree), ...Object.values(tree).flatMap(listNames)]
    : []

const addsNames = (from: Tree, to: Tree): boolean => {
  const given = new Set(listNames(from))
  return listNames(to).some((name) => !given.has(name))
}

/** The same field of all elements of an array is tried at once. */
const groupFields = (differences: ReadonlyArray<Difference>): Groups => [
  ...Map.groupBy(differences, ({ path }) => JSON.stringify(path.filter((step) => typeof step === "string"))).values()
]

class NormalForm {
  tree: Tree
  private readonly check: Check
  private readonly output: unknown
  private readonly outputTree: Tree
  trialsLeft = maxTrials

  constructor(check: Check, input: Tree, output: unknown) {
    this.tree = input
    this.check = check
    this.output = output
    this.outputTree = toTree(output)
  }

  /**
   * The given fields that read as something else that JSON can hold, or as a bigint, which is stored as its numeral. A
   * part with further fields has derived ones.
   */
  listConverted(): ReadonlyArray<Difference> {
    return compare(this.tree, this.outputTree).filter(({ from, path, to }) =>
      typeof to === "bigint" ?
        from !== undefined && from !== String(to) :
        from !== undefined && to !== undefined && (path.length > 0 || typeof from === typeof to) &&
        describeJsonLoss(to) === undefined && !hasInstance(readOwn(this.output, path)) &&
        isSame(toTree(readOwn(this.output, path)), to) && !addsNames(from, to)
    ).map((one) => typeof one.to === "bigint" ? { ...one, to: String(one.to) } : one)
  }

  /** The given texts that the output has under another name, trimmed or in another case. */
  listRenamed(): ReadonlyArray<Difference> {
    const all = compare(this.tree, this.outputTree)
    const added = new Map(
      all.flatMap(({ from, to }) => from === undefined ? listTexts(to, []) : []).map(({ from }) => [toGist(from), from])
    )
    return all.flatMap(({ from, path, to }) => to === undefined ? listTexts(from, path) : [])
      .map((one) => ({ ...one, to: added.get(toGist(one.from)) }))
      .filter(({ from, to }) => to !== undefined && to !== from)
  }

  /** The given fields that the output lacks. */
  listRemoved(): ReadonlyArray<Difference> {
    return compare(this.tree, this.outputTree).filter(({ to }) => to === undefined)
  }

  /** The given fields that the schema never reads. An instance without fields may read them later. */
  listUnread({ isComplete, seeks }: Observation): ReadonlyArray<Difference> {
    const hidesInput = (path: Path): boolean =>
      path.some((_, length) => {
        const part = readOwn(this.output, path.slice(0, length))
        return isInstance(part) && Object.keys(part).length === 0
      })
    return isComplete ? listFields(this.tree, (path) => !seeks(path)).filter(({ path }) => !hidesInput(path)) : []
  }

  /** The removed fields of which only a trial can tell whether they matter. It cannot for an instance without JSON. */
  listDoubtful({ copies, isComplete }: Observation, purpose: Purpose): ReadonlyArray<Difference> {
    if (hasInstance(this.output, (instance) => !("toJSON" in instance))) return []
    const added = compare(this.tree, this.outputTree).filter(({ from }) => from === undefined)
    const renamed = new Set(added.map(({ to }) => to))
    return this.listRemoved().filter(({ from, path }) =>
      !isComplete || copies(path) || (purpose === "compare" && !renamed.has(from))
    )
  }

  /** Removes the derived fields that a loose schema would store, because they were read and handed back. */
  removeDerived({ passesOn }: Observation): Effect.Effect<unknown> {
    const passed = listFields(this.tree, passesOn)
    return passed.length === 0 ? Effect.void : Effect.flatMapEager(
      tryReading((input) => Effect.mapEager(this.check(input), (output) => toTree(output)), patch(this.tree, passed)),
      (without) => this.apply(passed.filter(({ path }) => readAt(without?.tree, path) !== undefined), true)
    )
  }

  private readsTheSame(differences: ReadonlyArray<Difference>): Effect.Effect<boolean> {
    return Effect.matchEager(this.check(patch(this.tree, differences)), {
      onFailure: () => false,
      // A tree does not tell a Date from its string.
      onSuccess: (output) =>
        isSame(toTree(output), this.outputTree) &&
        differences.every(({ path }) => isDeepStrictEqual(readOwn(output, path), readOwn(this.output, path)))
    })
  }

  /** Makes these changes if the result reads the same. With `ifUndeclared`, it must do so with an odd value too. */
  apply(differences: ReadonlyArray<Difference>, ifUndeclared = false): Effect.Effect<boolean> {
    if (differences.length === 0) return Effect.succeed(true)
    const isRight = Effect.flatMapEager(
      this.readsTheSame(differences),
      (same) =>
        same && ifUndeclared
          ? this.readsTheSame(differences.map((one) => ({ ...one, to: oddValue })))
          : Effect.succeed(same)
    )
    return Effect.mapEager(isRight, (right) => {
      if (right) this.tree = patch(this.tree, differences)
      return right
    })
  }

  /** Makes those of these changes that it can, which it finds by halving. */
  applySome(groups: Groups, ifUndeclared = false): Effect.Effect<void> {
    if (groups.length === 0 || this.trialsLeft-- <= 0) return Effect.void
    const applyPart = (part: Groups): Effect.Effect<void> => this.applySome(part, ifUndeclared)
    return Effect.flatMapEager(this.apply(groups.flat(), ifUndeclared), (isDone) => {
      if (isDone) return Effect.void
      const half = groups.length >> 1
      if (half > 0) return Effect.flatMapEager(applyPart(groups.slice(0, half)), () => applyPart(groups.slice(half)))
      // An object that the schema renames may have fields that it removes.
      const removed = groups[0]!.filter(({ to }) => to === undefined)
      return applyPart(groupFields(removed.flatMap(({ from, path }) => listFields(from, () => true, path))))
    })
  }
}

/** Returns `input` itself if it is in its normal form. `output` is what `check` gives for it. */
export const toNormalForm = Effect.fnUntracedEager(function*(
  check: Check,
  known: KnownInputs,
  { input, output }: { readonly input: Tree; readonly output: unknown },
  purpose: Purpose
): Effect.fn.Return<Tree> {
  const form = new NormalForm(check, input, output)
  if (!known.hasAll(input) || form.listRemoved().length > 0) {
    const observation = yield* observe((observed) => Effect.mapEager(check(observed), (read) => toTree(read)), input)
    const [unread, doubtful] = [form.listUnread(observation), form.listDoubtful(observation, purpose)]
    yield* form.removeDerived(observation)
    if (yield* form.apply(unread)) known.add(form.tree)
    yield* form.applySome(
      groupFields(doubtful.filter(({ path }) => readAt(form.tree, path) !== undefined)),
      purpose === "store"
    )
  }
  const converted = groupFields([...form.listConverted(), ...form.listRenamed()])
  if (converted.length > 1) form.trialsLeft = Math.min(maxTrials, 3 + maxTrialLength / JSON.stringify(form.tree).length)
  yield* form.applySome(converted)
  return form.tree
})
