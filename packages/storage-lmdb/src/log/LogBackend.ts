/** Storage for a log's entries, base and hard state: sub-databases of LMDB, or segments. */
import type { HardState, Identity, LogEntry, LogId, LogIndex, LogSize, Term, TermRun } from "@distkv/core"
import type { Done } from "../io/Done.ts"

/** Changes that become durable together. */
export interface LogStep {
  readonly hardState: HardState | null
  /** If set, the log is first emptied, and restarts after this position. */
  readonly reset: LogId | null
  /** Contiguous. They replace all entries from their first index on. */
  readonly entries: ReadonlyArray<LogEntry>
}

/** The caller runs one step at a time. A failed step stops the store permanently. All errors are `StorageFailed`. */
export interface LogBackend {
  /** The durable hard state; null before the first identity. */
  readonly hardState: HardState | null
  /** The position before the first retained entry. */
  readonly base: LogId
  /** The last durable index. */
  readonly last: LogIndex
  /** The term at an index from the base to the last entry; undefined otherwise. */
  readonly termUnsafe: (index: LogIndex) => Term | undefined
  readonly termsUnsafe: () => ReadonlyArray<TermRun>
  /** Sizes at some of the indexes; undefined if finding them would need to read all entries. */
  readonly sizes: ReadonlyArray<LogSize> | undefined
  /** True if the log has an owner. */
  readonly isOwned: boolean
  /** Throws if the log belongs to another node. */
  readonly checkOwnerUnsafe: (identity: Identity) => void
  /** Records `identity` as the log's owner, with this hard state. */
  readonly claim: (identity: Identity, hardState: HardState) => Promise<void>
  readonly commit: (step: LogStep, done: Done) => void
  /** Removes entries up to `to`, or only some of them; `base` shows the progress. */
  readonly compact: (to: LogIndex) => Promise<void>
  /** Reads retained entries: at least one, and otherwise at most `maxBytes`. */
  readonly read: (from: LogIndex, to: LogIndex, maxBytes: number) => Promise<ReadonlyArray<LogEntry>>
  /** The durable size of the log's file, in bytes; 0 if the size cannot reveal missing data. */
  readonly bytes: number
}
