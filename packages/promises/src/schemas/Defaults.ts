/**
 * Makes a value read the same each time, by storing its defaults with it. A Standard Schema does not tell which of them
 * are constant, and two readings of a clock or a coin may agree. So all are stored.
 */
import { describeJsonLoss } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import type { ClockChecks } from "./ClockChecks.ts"
import { observe } from "./Observation.ts"
import { compare, type Difference, findName, isSame, locate, patch, readAt, toTree, type Tree } from "./Trees.ts"
import { type Read, tryReading } from "./Validate.ts"

/**
 * The fields that the schema looks for in the input, and adds if they are missing. Other new fields of the output are
 * derived ones, such as a decrypted text, and must not be stored.
 */
const findDefaults = (
  read: Read,
  input: Tree,
  added: ReadonlyArray<Difference>
): Effect.Effect<ReadonlyArray<Difference>> =>
  added.length === 0 ? Effect.succeed([]) : Effect.mapEager(
    observe(read, input),
    ({ copies, seeks }) => added.filter(({ path }) => copies(path) || seeks(path))
  )

/** Adds those parts of the output to the input that read back as they are. A default may also be transformed. */
const fillIn = Effect.fnUntracedEager(function*(
  read: Read,
  input: Tree,
  parts: ReadonlyArray<Difference>
): Effect.fn.Return<Tree> {
  const storable = parts.filter(({ path, to }) => path.length > 0 && describeJsonLoss(to) === undefined)
  if (storable.length === 0) return input
  const output = yield* tryReading(read, patch(input, storable))
  if (output !== null) return patch(input, storable.filter(({ path, to }) => isSame(readAt(output.tree, path), to)))
  // The output of some field is no valid input. The others are found by halving.
  const fields = [...Map.groupBy(storable, ({ path }) => findName(path)).values()]
  if (fields.length === 1) return input
  const half = yield* fillIn(read, input, fields.splice(0, fields.length >> 1).flat())
  return yield* fillIn(read, half, fields.flat())
})

const unstable = "the schema gives another value at each read, and that value cannot be stored as its input; " +
  "compute it before the write, or after the read"

/** Returns the input to store, which is `input` itself if nothing is missing. `output` is its first reading. */
export const fixDefaults = Effect.fnUntracedEager(function*(
  schema: object,
  clockChecks: ClockChecks,
  read: Read,
  input: Tree,
  output: Tree
): Effect.fn.Return<Tree, string> {
  const changes = compare(input, output).filter(({ to }) => to !== undefined)
  if (changes.length === 0) return input
  const defaults = yield* findDefaults(read, input, changes.filter(({ from }) => from === undefined))
  const filled = yield* fillIn(read, input, defaults)
  if (changes.every(({ path, to }) => isSame(readAt(filled, path), to))) return filled
  clockChecks.letClockTick(schema)
  const varying = compare(yield* read(toTree(filled)), output)
  // A schema may also draw a value in place of null, or of an invalid one.
  const fixed = yield* fillIn(read, filled, varying)
  const [left] = varying.length === 0 ? [] : compare(yield* read(toTree(fixed)), output)
  if (left !== undefined) return yield* Effect.fail(locate(left.path, unstable))
  clockChecks.pass(schema)
  return fixed
})
