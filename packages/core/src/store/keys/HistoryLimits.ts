/**
 * Limits of the history, and when a leader proposes to cut it.
 *
 * The history is replicated state. It is cut by a committed command, never by a node on its own, so at equal revisions
 * it is equal on all nodes (paper §2). Only the leader's proposal depends on its settings.
 *
 * Invariant: a cut is above the compact revision and at most the revision. It removes only as much as the limits
 * demand, and of the last minute only what is beyond another limit. The next cut waits until the history exceeds a
 * limit by a hundredth.
 */
import { utf8Length } from "../../domain/Bytes.ts"
import type { Revision } from "../../domain/Position.ts"
import type { HistoryEvent, StateMeta } from "../../ports/StateStore.ts"

/** The first event of the given revision, or of the next one that has events. */
export type EventAt = (revision: Revision) => HistoryEvent | undefined

/** Limits of the events kept: revisions, and bytes of keys and values. */
export interface HistoryLimits {
  readonly historyRevisions: number
  readonly historyBytes: number
}

/** The bytes that an event adds to `historyBytes`: its key and its value. */
export const eventBytes = (event: HistoryEvent): number => utf8Length(event.key) + (event.entry?.value.length ?? 0)

/**
 * `StateMeta.historyBytes` right after `revision`, which must not be below the compact one; `now` is the present value.
 */
export const historyBytesAt = (eventAt: EventAt, now: number, revision: Revision): number => {
  const next = eventAt((revision + 1) as Revision)
  return next === undefined ? now : next.historyBytes - eventBytes(next)
}

/**
 * The revision up to which the leader should propose to cut the history. Null while it exceeds no limit by more than a
 * hundredth, so that there is not a small cut with every write.
 *
 * `bytesAfter` returns the bytes of the events above a revision. Events above `recent` are younger than the floor says,
 * and take up to `recentBytes`.
 */
export const historyToCut = (
  { compactRevision, revision }: Pick<StateMeta, "revision" | "compactRevision">,
  limits: HistoryLimits,
  bytesAfter: (revision: Revision) => number,
  recent: Revision = revision,
  recentBytes = 0
): Revision | null => {
  const oldest = Math.max(compactRevision, recent)
  // The usual answer to a leader with many writes, which asks with each heartbeat. A search takes milliseconds.
  if (oldest === compactRevision && !exceeds(bytesAfter(compactRevision), recentBytes)) return null
  /** The lowest revision from `from` to `to` whose later events are within the limit. */
  const withinBytes = (from: number, to: number, limit: number): number =>
    exceeds(bytesAfter(from as Revision), limit)
      ? lowestWithin(from, to, (at) => bytesAfter(at as Revision) <= limit)
      : from
  const byCount = exceeds(revision - compactRevision, limits.historyRevisions)
    ? revision - limits.historyRevisions
    : compactRevision
  const byBytes = withinBytes(compactRevision, revision, limits.historyBytes)
  const wanted = Math.max(byCount, byBytes)
  const cut = wanted <= oldest ? wanted : withinBytes(oldest, wanted, recentBytes)
  return cut > compactRevision ? cut as Revision : null
}

export const exceeds = (kept: number, limit: number): boolean => kept > limit + Math.floor(limit / 100)

/** The lowest number from `low` to `high` that fits. `high` must fit, and so must every number above one that fits. */
const lowestWithin = (low: number, high: number, fits: (at: number) => boolean): number => {
  while (low < high) {
    const middle = low + Math.floor((high - low) / 2)
    if (fits(middle)) high = middle
    else low = middle + 1
  }
  return low
}
