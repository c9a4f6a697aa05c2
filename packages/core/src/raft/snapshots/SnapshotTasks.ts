/** Snapshot work that the owner of the Raft state leaves to background fibers, and the events by which they answer. */
import type { NodeId } from "../../domain/Identity.ts"
import type { LogId, Term } from "../../domain/Position.ts"
import type { SnapshotHeader, SnapshotId } from "../../domain/Snapshot.ts"
import type { StateMeta } from "../../ports/StateStore.ts"
import type { RowTables } from "../../store/tables/RowTables.ts"

export interface SnapshotTasks {
  /** The snapshot that can be read now, or null. */
  readonly current: () => SnapshotId | null
  /** Builds a snapshot of the last checkpoint. `SnapshotBuilt` follows, even after a failure. */
  readonly build: () => void
  /** The current snapshot is no longer needed. */
  readonly drop: () => void
  /**
   * Reads bytes of the current snapshot for a follower. `SnapshotRead` follows, without bytes if the snapshot is gone.
   */
  readonly read: (to: NodeId, id: SnapshotId, offset: number, length: number) => void
  /** Begins to receive a snapshot, and discards any earlier one. */
  readonly receive: (id: SnapshotId) => void
  /** Stores the next bytes; `SnapshotKept` follows. */
  readonly append: (bytes: Uint8Array) => void
  /** All bytes are stored. `SnapshotPrepared` or `SnapshotRefused` follows. */
  readonly prepare: () => void
  /** Makes the snapshot the node's state; `SnapshotInstalled` follows. */
  readonly install: () => void
  /** Discards the received bytes, and the state that is being made from them. */
  readonly abandon: () => void
  /** Reports that the disk has no room for this snapshot: only `left` bytes above its reserve. */
  readonly lacksRoom: (id: SnapshotId, left: number) => void
  /** Discards the state except for these rows, before any later task. Absent if the store cannot. */
  readonly discard?: ((last: LogId, rows: ReadonlyArray<Uint8Array>) => void) | undefined
  /** The snapshot for which an earlier process has discarded the state, if it installed none. */
  readonly discardedFor?: LogId | null | undefined
}

/** A snapshot that is being received or installed. */
export interface Incoming {
  readonly id: SnapshotId
  readonly from: NodeId
  readonly term: Term
  /** Bytes handed over to be stored, and bytes that are. */
  taken: number
  kept: number
  /**
   * The first bytes of this snapshot, or of an earlier one that it replaced, and its last ones (milliseconds,
   * monotonic).
   */
  readonly since: number
  at: number
  /** A `Prepared` snapshot waits for the end of a checkpoint, and until `term` is durable. */
  phase: "Receiving" | "Preparing" | "Prepared" | "Installing"
}

/** Events of the background fibers. */
export type SnapshotEvent =
  /** A checkpoint has succeeded. */
  | { readonly _tag: "Checkpointed" }
  | { readonly _tag: "SnapshotBuilt" }
  | {
    readonly _tag: "SnapshotRead"
    readonly to: NodeId
    readonly id: SnapshotId
    readonly offset: number
    readonly data: Uint8Array
  }
  | { readonly _tag: "SnapshotKept"; readonly id: SnapshotId; readonly bytes: number }
  | { readonly _tag: "SnapshotPrepared"; readonly id: SnapshotId; readonly header: SnapshotHeader }
  /** It cannot be stored, or is `malformed`. */
  | {
    readonly _tag: "SnapshotRefused"
    readonly id: SnapshotId
    readonly malformed: boolean
    readonly lacksRoom?: boolean
  }
  | { readonly _tag: "SnapshotInstalled"; readonly meta: StateMeta; readonly tables: RowTables }
