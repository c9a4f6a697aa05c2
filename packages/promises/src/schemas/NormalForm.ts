/**
 * Brings an input into the form in which it reads: without the fields that the schema removes or derives, and with the
 * others as the schema gives them.
 *
 * Invariant (I234): the normal form reads exactly as the input does. Each change is tried before it is made.
 */
import { describeJsonLoss, isPlainObject } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import { isDeepStrictEqual, types } from "node:util"
import type { KnownInputs } from "./KnownInputs.ts"
import { type Observation, observe } from "./Observation.ts"
import { compare, type Difference, isSame, patch, type Path, toTree, type Tree } from "./Trees.ts"
import type { Validate } from "./Validate.ts"

/** Reads with a schema, and leaves its output as it is. */
type Check = Validate<unknown>

/** A record may have thousands of names that the schema converts. What is not tried by then stays as it was given. */
const maxTrials = 128

const readOwn = (value: unknown, path: Path): unknown =>
  path.reduce<unknown>(
    (part, step) =>
      typeof part === "object" && part !== null && Object.hasOwn(part, step) ? Reflect.get(part, step) : undefined,
    value
  )

/** True if a function or an instance may hold data that no comparison sees. */
const isOpaque = (value: unknown, seen: Set<unknown> = new Set()): boolean => {
  if (typeof value !== "object" || value === null) return typeof value === "function"
  if (types.isDate(value) || types.isUint8Array(value) || seen.has(value)) return false
  seen.add(value)
  const isList = Array.isArray(value) || types.isSet(value) || types.isMap(value)
  return (!isList && !isPlainObject(value)) ||
    (isList ? [...value as Iterable<unknown>] : Object.values(value)).some((part) => isOpaque(part, seen))
}

/** The removal of each field within a tree. It looks within those for which `isWanted` is false. */
const listFields = (tree: Tree, isWanted: (path: Path) => boolean, above: Path = []): ReadonlyArray<Difference> =>
  Array.isArray(tree)
    ? tree.flatMap((part, index) => listFields(part, isWanted, [...above, index]))
    : Object.entries(isPlainObject(tree) ? tree : {}).flatMap(([name, from]) => {
      const path = [...above, name]
      return isWanted(path) ? [{ path, from, to: undefined }] : listFields(from, isWanted, path)
    })

const listNames = (tree: Tree): ReadonlyArray<string> =>
  typeof tree === "object" && tree !== null
    ? [...Array.isArray(tree) ? [] : Object.keys(tree), ...Object.values(tree).flatMap(listNames)]
    : []

const addsNames = (from: Tree, to: Tree): boolean => {
  const given = new Set(listNames(from))
  return listNames(to).some((name) => !given.has(name))
}

/** The same field of all elements of an array is tried at once. */
const groupFields = (differences: ReadonlyArray<Difference>): ReadonlyArray<ReadonlyArray<Difference>> => [
  ...Map.groupBy(differences, ({ path }) => JSON.stringify(path.filter((step) => typeof step === "string"))).values()
]

class NormalForm {
  tree: Tree
  private readonly check: Check
  private readonly output: unknown
  private readonly outputTree: Tree
  private trialsLeft = maxTrials

  constructor(check: Check, input: Tree, output: unknown) {
    this.tree = input
    this.check = check
    this.output = output
    this.outputTree = toTree(output)
  }

  /** The given fields that read as something else that JSON can hold. A part with further fields has derived ones. */
  listConverted(): ReadonlyArray<Difference> {
    return compare(this.tree, this.outputTree).filter(({ from, path, to }) =>
      from !== undefined && to !== undefined && (path.length > 0 || typeof from === typeof to) &&
      describeJsonLoss(to) === undefined && !isOpaque(readOwn(this.output, path)) &&
      isSame(toTree(readOwn(this.output, path)), to) && !addsNames(from, to)
    )
  }

  /** The given fields that the output lacks. No trial can tell whether an opaque output needs them. */
  listRemoved(): ReadonlyArray<Difference> {
    return isOpaque(this.output) ? [] : compare(this.tree, this.outputTree).filter(({ to }) => to === undefined)
  }

  /** The given fields that the schema never reads. An instance without fields may read them later. */
  listUnread({ isComplete, seeks }: Observation): ReadonlyArray<Difference> {
    const hidesInput = (path: Path): boolean =>
      path.some((_, length) => {
        const part = readOwn(this.output, path.slice(0, length))
        return isOpaque(part) && Object.keys(part as object).length === 0
      })
    const unread = isComplete ? listFields(this.tree, (path) => !seeks(path)) : []
    return isOpaque(this.output) ? unread.filter(({ path }) => !hidesInput(path)) : unread
  }

  /** The removed fields, except those that the schema has asked for by name, and shows under another one. */
  listUnused({ copies }: Observation): ReadonlyArray<Difference> {
    const added = compare(this.tree, this.outputTree).filter(({ from }) => from === undefined)
    const shown = new Set(added.map(({ to }) => to))
    return this.listRemoved().filter(({ from, path }) => copies(path) || !shown.has(from))
  }

  /** Makes these changes if the result reads the same. */
  apply(differences: ReadonlyArray<Difference>): Effect.Effect<boolean> {
    if (differences.length === 0) return Effect.succeed(true)
    const tree = patch(this.tree, differences)
    return Effect.matchEager(this.check(toTree(tree)), {
      onFailure: () => false,
      onSuccess: (output) => {
        // A tree does not tell a Date from its string.
        const isRight = isSame(toTree(output), this.outputTree) &&
          differences.every(({ path }) => isDeepStrictEqual(readOwn(output, path), readOwn(this.output, path)))
        if (isRight) this.tree = tree
        return isRight
      }
    })
  }

  /** Makes those of these changes that it can, which it finds by halving. */
  applySome(groups: ReadonlyArray<ReadonlyArray<Difference>>): Effect.Effect<void> {
    if (groups.length === 0 || this.trialsLeft-- <= 0) return Effect.void
    return Effect.flatMapEager(this.apply(groups.flat()), (isDone) => {
      if (isDone) return Effect.void
      const half = groups.length >> 1
      if (half > 0) {
        return Effect.flatMapEager(this.applySome(groups.slice(0, half)), () => this.applySome(groups.slice(half)))
      }
      // An object that the schema renames may have fields that it removes.
      const removed = groups[0]!.filter(({ to }) => to === undefined)
      return this.applySome(groupFields(removed.flatMap(({ from, path }) => listFields(from, () => true, path))))
    })
  }
}

/** Returns `input` itself if it is in its normal form. `output` is what `check` gives for it. */
export const toNormalForm = Effect.fnUntracedEager(function*(
  check: Check,
  known: KnownInputs,
  input: Tree,
  output: unknown
): Effect.fn.Return<Tree> {
  const form = new NormalForm(check, input, output)
  const isDone = yield* form.apply([...form.listRemoved(), ...form.listConverted()])
  if (!known.hasAll(form.tree) || (!isDone && form.listRemoved().length > 0)) {
    const observation = yield* observe(
      (observed) => Effect.mapEager(check(observed), (read) => toTree(read)),
      form.tree
    )
    if (yield* form.apply(form.listUnread(observation))) known.add(form.tree)
    yield* form.applySome(groupFields(form.listUnused(observation)))
  }
  if (!isDone) yield* form.applySome(groupFields(form.listConverted()))
  return form.tree
})
