/** Ranges of keys, as commands name them. */
import { Schema } from "effect"
import { isBound, Key } from "./Entry.ts"
import { type KeyInterval, keysWith } from "./KeyInterval.ts"

/** The most entries that one range delete removes. */
export const maxDeleteRange = 10_000

/** A bound of a range. It need not be a key: it may be empty, and one byte longer than the longest key. */
export const Bound = Schema.String.check(
  Schema.makeFilter((text: string) =>
    isBound(text) || "a bound must be a well-formed string of at most 1025 UTF-8 bytes"
  )
)

/**
 * A range of keys: all that begin with a prefix, those from `from` (inclusive) to `to` (exclusive; null is the end), or
 * all keys.
 */
export const KeyRange = Schema.TaggedUnion({
  Prefix: { prefix: Key },
  Between: { from: Schema.NullOr(Bound), to: Schema.NullOr(Bound) },
  All: {}
})
export type KeyRange = typeof KeyRange.Type

export const rangeToInterval = (range: KeyRange): KeyInterval =>
  range._tag === "Between"
    ? { from: range.from ?? "", to: range.to }
    : keysWith(range._tag === "All" ? "" : range.prefix)
