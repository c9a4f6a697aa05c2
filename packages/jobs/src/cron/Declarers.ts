/**
 * Decides which of the living declarations of a schedule holds, and which of their processes adds the next job.
 *
 * The newest declaration holds. A process of 0.4.0 stores its pattern in the record, then writes an empty `declared`
 * entry, and from then on follows the record. So whoever replaces its pattern keeps a copy, to put it back later.
 */
import type { Entry } from "@distkv/core/internal/contract"
import { type Declaration, type Presence, readPresence } from "./Layout.ts"

export interface Declarer extends Presence {
  readonly key: string
  readonly order: number
}

/** The newest comes first. */
export const sortDeclarers = (entries: ReadonlyArray<Entry>): ReadonlyArray<Declarer> =>
  entries.map(({ createRevision, key, value }) => {
    const presence = readPresence(value)
    // An order from before a restore may lie ahead of the store's revisions.
    return { ...presence, key, order: Math.min(presence.order ?? Infinity, createRevision) }
  }).toSorted((a, b) => b.order - a.order)

export const isSameDeclaration = (a: Declaration, b: Declaration | undefined): boolean =>
  a.pattern === b?.pattern && a.timeZone === b.timeZone && a.missed === b.missed

/** The `legacy` of a new declaration. */
export const findLegacy = (stored: Declaration | null, declarers: ReadonlyArray<Declarer>): Declaration | undefined => {
  if (stored === null || declarers.every(({ declaration }) => declaration !== undefined)) return undefined
  const { missed, name, pattern, timeZone } = stored
  return declarers[0]?.declaration === undefined ? { name, pattern, timeZone, missed } : declarers[0].legacy
}

/** The declaration that must replace the stored one, or null. `previous` was the newest declarer before. */
export const findSuccessor = (
  stored: Declaration,
  [newest]: ReadonlyArray<Declarer>,
  previous: Declarer | undefined
): Declaration | null => {
  if (newest === undefined) return null
  const hasLeft = previous !== undefined && previous.order > newest.order
  const legacy = hasLeft && isSameDeclaration(stored, previous.declaration) ? previous.legacy : undefined
  const wanted = newest.declaration ?? legacy
  return wanted === undefined || isSameDeclaration(stored, wanted) ? null : wanted
}

const firstLagMs = 500

/**
 * How long a declarer leaves an instant to the newer ones. It grows slowly, since many of them may have died together.
 * `jitter`, from 0 to 1, makes processes go through the schedules of one instant in different orders.
 */
export const chooseLag = (newerDeclarers: number, jitter: number): number =>
  newerDeclarers === 0 ? 0 : Math.round(firstLagMs * Math.log2(1 + newerDeclarers + jitter / 2))
