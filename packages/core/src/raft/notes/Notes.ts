/**
 * Notes are a few numbers that a leader leaves in the replicated state for its successors.
 *
 * Each is stored as a lease with a fixed id, whose owner is `note` and the numbers. That needs no new format, so it
 * works while a cluster can still be rolled back. Our leaders never end such a lease, and callers do not see it. A
 * leader of 0.4.0 lets it expire at once, which is right, because it would not keep the note true.
 */
import type { LeaseId } from "../../domain/Lease.ts"
import type { Lease, Leases } from "../../store/tables/Leases.ts"

/** The numbers of each note. Wall times are in milliseconds since 1970. */
export interface Notes {
  /** All members have run this version since this wall time. */
  readonly upgrade: readonly [since: number]
  /** The store had this revision by this wall time. */
  readonly history: readonly [revision: number, at: number]
  /** In this term, the store's clock shows `ms` no later than at the wall time `origin + ms * permille / 1000`. */
  readonly clock: readonly [term: number, origin: number, permille: number]
  /** A write that attaches a key to a longer lease is acknowledged only after its upload to the bucket. */
  readonly uploads: readonly [shortLeaseMs: number]
}
export type NoteName = keyof Notes

const firstId = 9_007_000_000_000_000

export const noteIds = {
  upgrade: firstId,
  history: firstId + 1,
  clock: firstId + 2,
  uploads: firstId + 3
} as Readonly<Record<NoteName, LeaseId>>

const ownerPrefix = "note "

export const isNote = ({ owner }: Pick<Lease, "owner">): boolean => owner?.startsWith(ownerPrefix) === true

export const toNoteOwner = (numbers: ReadonlyArray<number>): string => ownerPrefix + numbers.join(" ")

export const readNote = <Name extends NoteName>(leases: Leases, name: Name): Notes[Name] | null => {
  const lease = leases.find(noteIds[name])
  if (lease === undefined || !isNote(lease)) return null
  return lease.owner!.slice(ownerPrefix.length).split(" ").map(Number) as ReadonlyArray<number> as Notes[Name]
}

export const countNotes = (leases: Leases): number =>
  Object.keys(noteIds).filter((name) => readNote(leases, name as NoteName) !== null).length
