/**
 * Decides which of the living declarations of a schedule holds, and which of their processes adds the next job.
 *
 * The newest declaration holds.
 */
import type { Entry } from "@distkv/core/internal/contract"
import { type Declaration, type Presence, readPresence } from "./Layout.ts"

export interface Declarer extends Presence {
  readonly key: string
  readonly order: number
}

/** The newest comes first. An entry without a declaration has no say. */
export const sortDeclarers = (entries: ReadonlyArray<Entry>): ReadonlyArray<Declarer> =>
  entries.flatMap(({ createRevision, key, value }) => {
    const presence = readPresence(value)
    // An order from before a restore may lie ahead of the store's revisions.
    return presence === null ? [] : [{ ...presence, key, order: Math.min(presence.order ?? Infinity, createRevision) }]
  }).toSorted((a, b) => b.order - a.order)

export const isSameDeclaration = (a: Declaration, b: Declaration): boolean =>
  a.pattern === b.pattern && a.timeZone === b.timeZone && a.missed === b.missed

/** The declaration that must replace the stored one, or null. */
export const findSuccessor = (stored: Declaration, [newest]: ReadonlyArray<Declarer>): Declaration | null =>
  newest === undefined || isSameDeclaration(stored, newest.declaration) ? null : newest.declaration

const firstLagMs = 500

/**
 * How long a declarer leaves an instant to the newer ones. It grows slowly, since many of them may have died together.
 * `jitter`, from 0 to 1, makes processes go through the schedules of one instant in different orders.
 */
export const chooseLag = (newerDeclarers: number, jitter: number): number =>
  newerDeclarers === 0 ? 0 : Math.round(firstLagMs * Math.log2(1 + newerDeclarers + jitter / 2))
