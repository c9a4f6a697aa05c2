/** The result of copying a range. */
import type { Stream } from "effect"
import type { Compacted, ReadError } from "./DistKvError.ts"
import type { Entry } from "./domain/Entry.ts"
import type { Revision } from "./domain/Position.ts"

/** All entries of a range, with their revision. `DistKv.entries` returns only the entries. */
export interface RangeCopy {
  readonly revision: Revision
  /** Each run begins at the first entry, as long as the scope of the copy is open. */
  readonly entries: Stream.Stream<Entry, ReadError | Compacted>
}
