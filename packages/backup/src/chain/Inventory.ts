/** Finds objects that have vanished from a bucket, as by a lifecycle rule. It lists them, and reads no snapshot. */
import type { BucketFailed } from "@distkv/core/internal/backup"
import { Effect } from "effect"
import { type Chain, numberOf, recordKey, recordsPrefix } from "./Chain.ts"
import { partKey, snapshotsPrefix } from "./Parts.ts"
import type { Base, Link } from "./Record.ts"

/** The first missing key of those that `keyOf` gives for the numbers from `first` to `last`. */
const findHole = Effect.fnUntraced(function*(
  { bucket }: Chain,
  prefix: string,
  keyOf: (number: number) => string,
  [first, last]: readonly [number, number]
): Effect.fn.Return<string | null, BucketFailed> {
  let next = first
  let after = first === 0 ? undefined : keyOf(first - 1)
  while (true) {
    const { keys, more } = yield* bucket.list(prefix, after)
    for (const key of keys) if (key === keyOf(next)) next++
    after = keys.at(-1)
    if (next > last) return null
    if (!more || after! > keyOf(next)) return keyOf(next)
  }
})

/** The key of a missing object that a replay from `base` through `lastRecord` needs; null if all exist. */
export const findMissing = Effect.fnUntraced(function*(
  chain: Chain,
  { folder, from, parts }: Base,
  lastRecord: number
): Effect.fn.Return<string | null, BucketFailed> {
  return (yield* findHole(chain, `${snapshotsPrefix}${folder}/`, (part) => partKey(folder, part), [0, parts - 1])) ??
    (yield* findHole(chain, recordsPrefix, recordKey, [from, lastRecord]))
})

/** The oldest snapshot that is whole, or else the latest. Null if that is the floor. */
export const findWholeFloor = Effect.fnUntraced(function*(
  chain: Chain,
  { base, floor, number }: Link
): Effect.fn.Return<Base | null, BucketFailed> {
  if (base === null || floor === null) return null
  let oldest: Base = floor
  while (oldest.record < base.record && (yield* findMissing(chain, oldest, oldest.record)) !== null) {
    const { record } = oldest
    const { keys: [key = ""] } = yield* chain.bucket.list(recordsPrefix, recordKey(record))
    const first = numberOf(key) ?? number
    const before = yield* chain.search(first, number, (link) => (link.base?.record ?? 0) <= record)
    const next = (yield* chain.findSound(before === null ? first : before.number + 1, number))?.base
    // A long hole hides the next snapshot. Moments after it may be whole, so they must not be pruned.
    if (next == null || next.record <= record) break
    oldest = next
  }
  return oldest === floor ? null : oldest
})

export const describeMissing = ({ bucket }: Chain, key: string): string =>
  `${bucket.url}/${key} is missing, so a new snapshot is added. Remove any lifecycle rule that deletes objects there`
