/**
 * The function of `update` gets the schema's output, and returns its input. A field that it hands back would be
 * transformed once more, so such an update is refused.
 *
 * Keeping the stored field would be a guess: with seconds in and milliseconds out, a returned 5000 may be either.
 */
import { Effect } from "effect"
import { compare, type Difference, findName, isSame, locate, patch, readAt, toTree, type Tree } from "./Trees.ts"
import { type Read, tryReading } from "./Validate.ts"

/** An input of the schema, and its output. */
export interface Reading {
  readonly input: Tree
  readonly output: Tree
}

/** A field is known by its name and value, not by its path, since the function may have moved it in an array. */
const identify = ({ from, path }: Pick<Difference, "from" | "path">): string =>
  JSON.stringify([findName(path), from], (_, part: unknown) => typeof part === "bigint" ? String(part) : part)

const transformedAgain = "the function has handed this back as it was read, and the schema would transform it " +
  "again; convert it back to the schema's input, or use set with ifRevision"

/** Fails if a field of the function's argument is in its result, and would no longer read the same. */
export const checkUntouched = Effect.fnUntracedEager(function*(
  read: Read,
  readBefore: () => Effect.Effect<Reading, string>,
  after: Reading
): Effect.fn.Return<void, string> {
  const transformed = compare(after.input, after.output)
  if (transformed.length === 0) return
  // A transaction may replace a value that this schema cannot read. Its function then got no output to hand back.
  const before = yield* Effect.catchEager(readBefore(), () => Effect.succeed(null))
  if (before === null) return
  const { input, output } = before
  const changed = transformed.filter(({ path, to }) => !isSame(readAt(output, path), to))
  if (changed.length === 0) return
  const suspects = new Map(changed.map((difference) => [identify(difference), difference]))
  // A total may change with its parts. A field is at fault only if it also changes when nothing else does.
  const handedBack = compare(input, output).filter(({ path, to }) => suspects.has(identify({ path, from: to })))
  const again = (yield* tryReading(read, toTree(output))) ?? (yield* tryReading(read, patch(input, handedBack)))
  const drifting = again === null ? handedBack.map(({ path, to }) => ({ path, from: to })) : compare(output, again.tree)
  for (const field of drifting) {
    const suspect = suspects.get(identify(field))
    if (suspect !== undefined) return yield* Effect.fail(locate(suspect.path, transformedAgain))
  }
})

/** The option `initial` stands for an output. One that the schema only tidies, as by `trim`, counts as tidied. */
export const readInitial = Effect.fnUntracedEager(function*(
  read: Read,
  initial: Tree,
  after: Reading
): Effect.fn.Return<Reading> {
  const once = yield* tryReading(read, toTree(initial))
  if (once === null) return { input: after.input, output: initial }
  const twice = yield* tryReading(read, toTree(once.tree))
  return { input: initial, output: twice !== null && isSame(once.tree, twice.tree) ? once.tree : initial }
})
