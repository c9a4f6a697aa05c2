/** The part of a node that exists only while it leads, as seen by the rest of the node. */
import type { NodeId } from "../../domain/Identity.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { ClusterReport } from "../../domain/MemberReport.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { PendingWrite } from "../writes/PendingWrite.ts"
import type { FollowerView, Slowdown } from "./Observer.ts"

/** The part of a leader's log that followers need. */
export interface LogNeed {
  /** The index after which they may still need entries; infinite if none needs any. */
  readonly after: number
  /** The largest snapshot of those that are catching up, 0 if they needed none; null if none is catching up. */
  readonly snapshotBytes: number | null
}

/** What a leader knows about members that close. */
export interface DepartureView {
  readonly closing: ReadonlyArray<NodeId>
  /** True if a learner is on its way to a vote, even if it has just been admitted. */
  readonly hasNewcomer: boolean
  /** True until the leader's own close is noted, and the others that close have their replies. */
  readonly isAwaited: boolean
}

/** A member, and the term in which it was after some reads had begun. */
export interface Witness {
  readonly id: string
  readonly term: number
}

export interface Leadership {
  /** See `DiskPacing`. */
  readonly disks: { readonly slowedSince: number | null }
  /** See `UploadHold`. */
  readonly uploads: { readonly isOutage: boolean }
  /** See `MemoryPacing`. */
  readonly memory: { readonly applied: (entry: LogEntry) => void; readonly hasHeld: (write: PendingWrite) => boolean }
  readonly departures: DepartureView
  readonly progress: ReadonlyMap<NodeId, FollowerView>
  /** No other node can lead before this time (milliseconds, monotonic); negative infinity if that is not known. */
  readonly leaseUntil: number
  /** True if the witness and this leader are a quorum in its term, or it alone, and it may serve reads at `now`. */
  readonly isConfirmedBy: (witness: Witness | undefined, now: number) => boolean
  /** Why this leader steps down or offers to; null if it does neither. */
  readonly resignation: string | null
  readonly report: () => ClusterReport
  /** Counts of everything held for callers and peers; see `heldBy`. */
  readonly held: () => Readonly<Record<string, number>>
  readonly needed: () => LogNeed
  /** True if the follower was sent the entry at `index` and its commit. */
  readonly hasTold: (id: NodeId, index: LogIndex) => boolean
  readonly slowdown: Slowdown | null
  /** The last index that all followers hold, also those out of contact; infinite if there are none. */
  readonly replicated: () => number
}
