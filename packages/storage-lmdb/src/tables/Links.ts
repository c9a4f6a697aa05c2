/**
 * Links: an event does not copy the value that it replaced if the event that set it is near. So the history keeps the
 * events just below the compact revision, and this file computes how many.
 *
 * Near means at most `linkReach` revisions and `linkBytes` bytes earlier. Revisions alone are no limit on disk, since
 * one of them can have 128 values.
 *
 * Invariant: if an event above the compact revision has a link, the event that it refers to is stored.
 */
import type { Revision } from "@distkv/core"
import { linkReach } from "@distkv/core/internal"
import type { LinkWindow, PastMeta } from "../lmdb/MetaRows.ts"

/** The maximum distance of a link, in bytes of events between the starts of the two revisions. */
export const linkBytes: number = 16 * 1024 * 1024

/** The minimum distance between two marks of the window, in bytes. */
const markBytes = linkBytes / 16

/** Decides which events may have links, while they are written. */
export class Links {
  private readonly since: Revision
  private from: Revision | undefined
  private readonly marks: Array<LinkWindow["marks"][number]>
  private revision = 0 as Revision

  constructor({ links, since }: PastMeta) {
    this.since = since
    this.from = links?.from
    this.marks = [...links?.marks ?? []]
  }

  /** The fields of `PastMeta` after the events so far. */
  get meta(): Pick<PastMeta, "links"> {
    const { from, marks } = this
    return from === undefined ? {} : { links: { from, marks } }
  }

  /** The next event has this revision, and all earlier ones took `bytes`. */
  advance(revision: Revision, bytes: number): void {
    if (revision === this.revision) return
    this.revision = revision
    this.from ??= revision
    const { marks } = this
    const last = marks.at(-1)
    if (last === undefined || bytes - last.bytes >= markBytes) marks.push({ revision, bytes })
    while (bytes - marks[0]!.bytes > linkBytes) marks.shift()
  }

  /** True if that event may refer to one of this revision. */
  reaches(revision: Revision): boolean {
    return this.revision - revision <= linkReach && revision >= this.marks[0]!.revision && revision > this.since
  }
}

/** A revision up to which no event above the compact revision has a link, judged by revisions alone. */
export const beyondReach = (since: Revision, compactRevision: Revision): Revision =>
  Math.max(compactRevision - linkReach, Math.min(since, compactRevision)) as Revision

/** The highest such revision. `bytesUpTo` returns the bytes that the stored events up to a revision took. */
export const unlinkedUpTo = (
  { links, since }: PastMeta,
  compactRevision: Revision,
  bytesUpTo: (revision: Revision) => number
): Revision => {
  let low: number = beyondReach(since, compactRevision)
  if (low === compactRevision || links === undefined || links.from > compactRevision + 1) return low as Revision
  const nearFrom = bytesUpTo(compactRevision) - linkBytes
  const isFar = (revision: number) => bytesUpTo((revision - 1) as Revision) < nearFrom
  let high: number = isFar(low + 1) ? compactRevision : low
  while (low < high) {
    const middle = high - Math.floor((high - low) / 2)
    if (isFar(middle)) low = middle
    else high = middle - 1
  }
  return low as Revision
}
