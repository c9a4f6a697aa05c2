/** Events: the record of each change, kept for watchers until the history is cut. */
import type { Entry, Key } from "./Entry.ts"
import type { Revision } from "./Position.ts"

/**
 * A replaced value is not copied if the event that set it is at most this many revisions older than the one that
 * replaced it: a store keeps the events of so many revisions below the last one that was cut.
 */
export const linkReach = 32_768

/**
 * The metadata of the entry that an event replaced. The value is missing, so that a range delete takes as much space as
 * its keys, not as its values. It is in the event of this key at `modRevision`, until that event is cut.
 */
export type PreviousEntry = Pick<Entry, "createRevision" | "modRevision" | "version" | "leaseId" | "ttl"> & {
  /** The length of the value, if the store knows it. */
  readonly valueBytes?: number | undefined
}

/** A change of one key, kept for watchers until the history is cut. `entry` is null when the key was deleted. */
export interface HistoryEvent {
  readonly revision: Revision
  /** Place among the events of the revision, from 0. */
  readonly position: number
  readonly key: Key
  readonly entry: Entry | null
  /** The entry before the change without its value; null when the key was absent. */
  readonly previous: PreviousEntry | null
  /** `StateMeta.historyBytes` once this event was written, itself included. */
  readonly historyBytes: number
  /** For a key that is created again: the revision of its deletion, if no checkpoint has that deletion yet. */
  readonly before?: Revision | undefined
  /** True if the key was deleted because its time was over. */
  readonly expired?: boolean
}

/** A place in the history: before the event with this revision and position. */
export interface HistoryPlace {
  readonly revision: Revision
  readonly position: number
}

/** A part of the history, in order. */
export interface EventPage {
  readonly events: ReadonlyArray<HistoryEvent>
  /** The place after the last event that was looked at; null if there was none. */
  readonly next: HistoryPlace | null
}

/** The place after an event. `next` is the revision of the event behind it, if there is one. */
export const placeAfter = ({ position, revision }: HistoryPlace, next: Revision | undefined): HistoryPlace =>
  next === revision ? { revision, position: position + 1 } : { revision: (revision + 1) as Revision, position: 0 }
