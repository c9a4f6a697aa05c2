/** What defines an index, which definitions are valid, and what the store tells about one. */
import { Schema } from "effect"
import { isKey, Key } from "../Entry.ts"
import { extendsIndexes } from "../LogRules.ts"
import type { Membership } from "../Membership.ts"
import type { IndexShape } from "./IndexKeys.ts"
import { toCopyKey, toEntryBase } from "./Layout.ts"

export const maxIndexFields = 4
export const maxIndexesPerCollection = 8

/**
 * The most indexes of a store, and the most that cover one key, also through nested prefixes. The latter lets a rollout
 * change all indexes of a collection.
 */
export const findIndexLimits = (membership: Membership): { readonly perStore: number; readonly perKey: number } =>
  extendsIndexes(membership) ? { perStore: 256, perKey: 2 * maxIndexesPerCollection } : { perStore: 64, perKey: 4 }

/** The most records that one command indexes, or entries that it drops. */
export const maxIndexStep = 1000

const Default = Schema.Union([Schema.String, Schema.Finite, Schema.Boolean, Schema.Null])

/**
 * The identity of an index. `on` has the paths of its fields in the stored JSON. `defaults` has the value of each field
 * for a record that lacks it, or null; it is absent if no field has one. With `nulls`, a record is in the index even if
 * a field after the first has no value.
 */
export const IndexSpec = Schema.Struct({
  prefix: Key,
  on: Schema.Array(Key).check(Schema.isMinLength(1), Schema.isMaxLength(maxIndexFields)),
  unique: Schema.Boolean,
  defaults: Schema.optionalKey(Schema.Array(Default).check(Schema.isMaxLength(maxIndexFields))),
  nulls: Schema.optionalKey(Schema.Literal("first"))
})
export type IndexSpec = typeof IndexSpec.Type

/** Only the fields of the definition, for an object that has more. */
export const toSpec = ({ defaults, nulls, on, prefix, unique }: IndexSpec): IndexSpec => ({
  prefix,
  on: [...on],
  unique,
  ...defaults !== undefined && { defaults: [...defaults] },
  ...nulls !== undefined && { nulls }
})

/** True if a cluster can have this index only once `extendsIndexes` holds. */
export const isExtended = ({ defaults, nulls }: IndexSpec): boolean => defaults !== undefined || nulls !== undefined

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
 * of the indexes themselves, it exceeds a command's limit of entries or of bytes, or a unique index cannot read it.
 */
export const IndexFlaw = Schema.Literals(["duplicate", "overlong", "closed", "tooMany", "tooLarge", "tooDeep"])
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

/** Why this cannot be the definition of an index; null if it can. Its `on` may be anything. */
export const findSpecFlaw = (spec: IndexSpec): string | null => {
  const { defaults, nulls, on, prefix } = spec
  if (prefix === "") return "its prefix must not be empty"
  const own = ownPrefixes.find((one) => one.startsWith(prefix) || prefix.startsWith(one))
  if (own !== undefined) return `its prefix overlaps distkv's own keys below "${own}"; choose another one`
  if (!Array.isArray(on) || on.length === 0 || on.length > maxIndexFields) {
    return `on must be an array of 1 to ${maxIndexFields} fields, such as ["email"]`
  }
  const place = on.findIndex((path) => !isPath(path))
  if (place >= 0) return `on[${place}] must be the path of a field, such as "email" or "owner.id"`
  if (new Set(on).size < on.length) return "on names a field twice"
  if (defaults !== undefined && (defaults.length !== on.length || defaults.every((one) => one === null))) {
    return "defaults must have a value or null for each field, and at least one value"
  }
  if (nulls !== undefined && on.length === 1) {
    return "nulls concerns the fields after the first; a record without a value in the first is in no index"
  }
  return isKey(toCopyKey({ ...spec, unique: true })) ? null : "its prefix and fields are too long for one key"
}

export const isSameSpec = (a: IndexSpec, b: IndexSpec): boolean => toCopyKey(a) === toCopyKey(b)

export const toIndexShape = ({ defaults, nulls, on, prefix }: IndexSpec, id: number): IndexShape => ({
  prefix,
  base: toEntryBase(prefix, id),
  fields: on.map((path, place) => ({
    path: path.split("."),
    ifMissing: defaults?.[place] ?? null,
    mayBeNull: nulls === "first" && place > 0
  }))
})

/** The name of an index in messages. */
export const describeIndex = ({ defaults, nulls, on, prefix, unique }: IndexSpec): string => {
  const fields = on.map((path, place) => defaults?.[place] == null ? path : { path, default: defaults[place] })
  return `the ${unique ? "unique " : ""}index of ${JSON.stringify(prefix)} on ${JSON.stringify(fields)}` +
    (nulls === undefined ? "" : " with nulls first")
}

export const finishUpgrade: string = "finish the upgrade of the cluster, with `distkv upgrade --finish`"

/** The refusal of an extended index below its level. */
export const explainUnfinished = (spec: IndexSpec): string =>
  `${describeIndex(spec)} cannot be declared yet. For defaults and nulls, ${finishUpgrade}`
