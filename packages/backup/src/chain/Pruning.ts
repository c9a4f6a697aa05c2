/**
 * Removes what no moment of the kept past needs.
 *
 * Invariant: only objects below a floor that a record has published are removed. Floors never fall, so a writer that
 * was paused or deposed removes nothing that is needed.
 */
import type { BucketFailed } from "@distkv/core/internal/backup"
import { Effect } from "effect"
import { type Chain, padded, recordKey, recordsPrefix } from "./Chain.ts"
import { concurrency, snapshotsPrefix } from "./Parts.ts"
import { abandonedProbesEnd, probesPrefix } from "./Probe.ts"
import type { Base, Link } from "./Record.ts"
import { findAmbiguity, findFirstRecord } from "./Setbacks.ts"

/** The first record that is kept for a floor. */
export const firstKept = ({ from, record }: Base): number => Math.min(from, record)

/** The snapshot on which the state of `keepMs` ago builds, if that is above the floor. */
export const findFloor = (
  chain: Chain,
  tail: Link,
  now: number,
  keepMs: number
): Effect.Effect<Base | null, BucketFailed> => {
  const { floor } = tail
  if (floor === null || floor.record === tail.base?.record) return Effect.succeed(null)
  const oldestAt = now - keepMs
  const first = findFirstRecord(tail, oldestAt)
  const ambiguity = findAmbiguity(tail, oldestAt, now)
  const [sure, last] = ambiguity === undefined ? [first, tail.number] : [0, ambiguity.record - 1]
  return Effect.map(
    chain.search(floor.record, last, ({ moment, number }) => number < sure || moment.at <= oldestAt),
    (link) => link?.base != null && link.base.record > floor.record ? link.base : null
  )
}

/** The names of records, snapshots and probes all begin with a number, so old ones come first. */
export const prune = Effect.fnUntraced(function*({ bucket }: Chain, floor: Base): Effect.fn.Return<void, BucketFailed> {
  const first = firstKept(floor)
  const ends = [
    [recordsPrefix, recordKey(first)],
    [snapshotsPrefix, snapshotsPrefix + padded(first)],
    [probesPrefix, abandonedProbesEnd(floor.at ?? 0)]
  ] as const
  for (const [prefix, end] of ends) {
    let after: string | undefined
    do {
      const { keys, more } = yield* bucket.list(prefix, after)
      const old = keys.filter((key) => key < end)
      yield* Effect.forEach(old.filter((key) => /^\w+[/-]\d{13}/.test(key)), bucket.remove, {
        concurrency,
        discard: true
      })
      after = more && old.length === keys.length ? keys.at(-1) : undefined
    } while (after !== undefined)
  }
})
