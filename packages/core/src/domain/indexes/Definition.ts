/** What defines an index, which definitions are valid, and what the store tells about one. */
import { Schema } from "effect"
import { isKey, Key } from "../Entry.ts"
import type { IndexShape } from "./IndexKeys.ts"
import { toCopyKey, toEntryBase } from "./Layout.ts"

export const maxIndexFields = 4
/** The most indexes that cover one key, also through nested prefixes. */
export const maxIndexesPerKey = 4
export const maxIndexes = 64

/** The most records that one command indexes, or entries that it drops. */
export const maxIndexStep = 1000

/** The identity of an index. `on` has the paths of its fields in the stored JSON. */
export const IndexSpec = Schema.Struct({
  prefix: Key,
  on: Schema.Array(Key).check(Schema.isMinLength(1), Schema.isMaxLength(maxIndexFields)),
  unique: Schema.Boolean
})
export type IndexSpec = typeof IndexSpec.Type

export const IndexState = Schema.Literals(["filling", "ready", "dropping"])
export type IndexState = typeof IndexState.Type

const count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

/**
 * `id` is the revision of the declaration. The counts are those of the filling: the records that it has passed, those
 * that repeat a unique value, and those that it has left out for their length.
 */
export const IndexStatus = Schema.Struct({
  ...IndexSpec.fields,
  id: count,
  state: IndexState,
  filled: count,
  duplicates: count,
  overlong: count
})
export type IndexStatus = typeof IndexStatus.Type

/**
 * Why the indexes refuse a write: it adds a duplicate, or an entry that is longer than a key may be, it changes a key
 * of the indexes themselves, or it exceeds a command's limit of entries or of bytes.
 */
export const IndexFlaw = Schema.Literals(["duplicate", "overlong", "closed", "tooMany", "tooLarge"])
export type IndexFlaw = typeof IndexFlaw.Type

/** An outcome has one number for the index and the flaw, so it holds only the id modulo this. */
export const indexNumbers: number = 2 ** 40

/** The prefixes of distkv's own keys, whose writes must never be refused for an index. */
export const ownPrefixes: ReadonlyArray<string> = [
  ".distkv/",
  "cluster/",
  "cron/",
  "election/",
  "lock/",
  "queue/",
  "queue-activity/",
  "redis/"
]

const isPath = (path: unknown): boolean =>
  typeof path === "string" && path.isWellFormed() && !path.split(".").includes("")

/** Why these cannot be the prefix and the fields of an index; null if they can. */
export const findSpecFlaw = (prefix: string, on: unknown): string | null => {
  if (prefix === "") return "its prefix must not be empty"
  const own = ownPrefixes.find((one) => one.startsWith(prefix) || prefix.startsWith(one))
  if (own !== undefined) return `its prefix overlaps distkv's own keys below "${own}"; choose another one`
  if (!Array.isArray(on) || on.length === 0 || on.length > maxIndexFields) {
    return `on must be an array of 1 to ${maxIndexFields} fields, such as ["email"]`
  }
  const place = on.findIndex((path) => !isPath(path))
  if (place >= 0) return `on[${place}] must be the path of a field, such as "email" or "owner.id"`
  if (new Set(on).size < on.length) return "on names a field twice"
  return isKey(toCopyKey({ prefix, on, unique: true })) ? null : "its prefix and fields are too long for one key"
}

export const isSameSpec = (a: IndexSpec, b: IndexSpec): boolean => toCopyKey(a) === toCopyKey(b)

export const toIndexShape = ({ on, prefix }: IndexSpec, id: number): IndexShape => ({
  prefix,
  base: toEntryBase(prefix, id),
  paths: on.map((path) => path.split("."))
})

/** The name of an index in messages. */
export const describeIndex = ({ on, prefix, unique }: IndexSpec): string =>
  `the ${unique ? "unique " : ""}index of ${JSON.stringify(prefix)} on ${JSON.stringify(on)}`
