/**
 * Notes are a few numbers that a leader leaves in the replicated state for its successors.
 *
 * Each is stored as a lease with a fixed id, whose owner is `note` and the numbers. The owner of the note `level`
 * begins with `level-note` instead. Leaders never let such a lease expire, and callers do not see it.
 *
 * Only this file knows that form. Code that lists, counts or times leases takes them from `withoutNotes`.
 *
 * A key would show in users' lists and watches, and raise the revision. The price of a lease is that changing a note
 * takes two log entries, and that up to five of a cluster's leases are taken.
 */
import type { Command } from "../../domain/Command.ts"
import { type LeaseId, maxLeases } from "../../domain/Lease.ts"
import type { Lease, LeaseObserver, Leases } from "../../store/tables/Leases.ts"

/** The numbers of each note. Wall times are in milliseconds since 1970. */
export interface Notes {
  /** Only in stored data, where a leader removes it: all members had level 1 since this wall time. */
  readonly upgrade: readonly [since: number]
  /** All members have had this level since this wall time. */
  readonly level: readonly [level: number, since: number]
  /** The store had this revision by this wall time. */
  readonly history: readonly [revision: number, at: number]
  /** In this term, the store's clock shows `ms` no later than at the wall time `origin + ms * permille / 1000`. */
  readonly clock: readonly [term: number, origin: number, permille: number]
  /** A write that attaches a key to a longer lease is acknowledged only after its upload to the bucket. */
  readonly uploads: readonly [shortLeaseMs: number]
  /** Every entry is committed only after its upload (`UploadHold.ts`). */
  readonly bucket: readonly [on: 1]
}
export type NoteName = keyof Notes

const firstId = 9_007_000_000_000_000

const noteIds = {
  upgrade: firstId,
  history: firstId + 1,
  clock: firstId + 2,
  uploads: firstId + 3,
  level: firstId + 4,
  bucket: firstId + 5
} as Readonly<Record<NoteName, LeaseId>>

const prefixOf = (name: NoteName): string => name === "level" ? "level-note " : "note "

const isNote = ({ owner }: Pick<Lease, "owner">): boolean =>
  owner != null && (owner.startsWith(prefixOf("upgrade")) || owner.startsWith(prefixOf("level")))

export const readNote = <Name extends NoteName>(leases: Leases, name: Name): Notes[Name] | null => {
  const lease = leases.find(noteIds[name])
  if (lease === undefined || !isNote(lease)) return null
  return lease.owner!.slice(prefixOf(name).length).split(" ").map(Number) as ReadonlyArray<number> as Notes[Name]
}

/** The commands that replace a note, or remove it with null. While the table of leases is full, it is only removed. */
export const toNoteCommands = <Name extends NoteName>(
  leases: Leases,
  name: Name,
  numbers: Notes[Name] | null
): ReadonlyArray<Command> => {
  if (readNote(leases, name)?.join() === numbers?.join()) return []
  const lease = noteIds[name]
  const removal: ReadonlyArray<Command> = leases.find(lease) === undefined
    ? []
    : [{ _tag: "EndLease", lease, expired: false }]
  if (numbers === null || leases.count >= maxLeases) return removal
  return [...removal, { _tag: "GrantLease", lease, ttl: 1, owner: prefixOf(name) + numbers.join(" ") }]
}

/** The command that removes a note which is no longer true, from a state that no leader serves yet. */
export const expireNote = (name: NoteName): Command => ({ _tag: "EndLease", lease: noteIds[name], expired: true })

/** True if the command stores a note, and so grants nobody a lease. */
export const writesNote = (command: Command): boolean => command._tag === "GrantLease" && isNote(command)

/** The leases that somebody holds. The members mean the same as in `Leases`. */
export interface HeldLeases extends Pick<Leases, "find" | "values"> {
  readonly count: () => number
  /** Makes this the table's observer. */
  readonly observe: (observer: LeaseObserver) => void
}

function* skipNotes(all: Iterable<Lease>): IterableIterator<Lease> {
  for (const lease of all) if (!isNote(lease)) yield lease
}

/** A view of the table that hides the notes, because they must neither expire nor be shown to callers. */
export const withoutNotes = (leases: Leases): HeldLeases => ({
  find: (id) => {
    const lease = leases.find(id)
    return lease === undefined || isNote(lease) ? undefined : lease
  },
  values: () => skipNotes(leases.values()),
  count: () => leases.count - Object.keys(noteIds).filter((name) => readNote(leases, name as NoteName) !== null).length,
  observe: ({ ended, granted }) => {
    leases.observer = { granted: (lease) => void (isNote(lease) || granted(lease)), ended }
  }
})
