/** The messages in the inbox of the fiber that plays a node's roles. */
import type { ClusterId, NodeId } from "../../domain/Identity.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { Member } from "../../domain/Membership.ts"
import type { AdminCommand, AdminResult, Envelope } from "../../domain/PeerMessage.ts"
import type { LogId, LogIndex } from "../../domain/Position.ts"
import type { HardState } from "../../ports/LogStore.ts"
import type { StateSpace } from "../../ports/StateStore.ts"
import type { PendingRead } from "../reads/PendingReads.ts"
import type { SnapshotEvent } from "../snapshots/SnapshotTasks.ts"
import type { PendingWrite } from "../writes/PendingWrite.ts"

/** The committer has made everything up to submission `number` durable. `last` is the last entry among it. */
export interface Persisted {
  readonly _tag: "Persisted"
  readonly number: number
  readonly hardState: HardState | null
  readonly last: LogId | null
}

/** Entries that had left the memory window, read back for a follower or, if `to` is null, for the state machine. */
export interface EntriesRead {
  readonly _tag: "EntriesRead"
  readonly to: NodeId | null
  readonly entries: ReadonlyArray<LogEntry>
}

/** A cluster change, requested on this node or forwarded from a member. */
export interface Administer {
  readonly _tag: "Administer"
  readonly command: AdminCommand
  /** Milliseconds, monotonic. */
  readonly deadline: number
  readonly hops: number
  readonly done: (result: AdminResult) => void
}

export type NodeMessage =
  /** A message from another node. */
  | { readonly _tag: "Peer"; readonly envelope: Envelope }
  /** A peer's forwarded write that did not fit into the inbox, without its record. */
  | { readonly _tag: "Shed"; readonly envelope: Envelope }
  | Persisted
  | EntriesRead
  | SnapshotEvent
  /** The election timeout has passed, unless the deadline was moved meanwhile. */
  | { readonly _tag: "ElectionDue" }
  /** The other side has closed the link to this peer. */
  | { readonly _tag: "LinkClosed"; readonly peer: NodeId }
  /** There is a new connection to this peer. */
  | { readonly _tag: "LinkOpened"; readonly peer: NodeId }
  /** The pause after a closed link has passed, unless it was changed meanwhile. */
  | { readonly _tag: "EarlyElectionDue" }
  /** The leader has been silent for longer than it has allowed, unless it was heard meanwhile. */
  | { readonly _tag: "SilenceDue" }
  /** `skippedMs` is the time of the heartbeats that were skipped since the last one. */
  | { readonly _tag: "HeartbeatDue"; readonly skippedMs?: number }
  /** The voters that were asked have not answered in time, so the others must be asked too. */
  | { readonly _tag: "QuorumLate" }
  /** A write of a caller on this node. */
  | { readonly _tag: "Propose"; readonly write: PendingWrite }
  /** A read that the leader has to confirm. */
  | { readonly _tag: "Read"; readonly read: PendingRead }
  | Administer
  /** A deadline may have passed. */
  | { readonly _tag: "SweepDue" }
  /** Work was left over from an earlier turn: entries to apply, or reads to serve. */
  | { readonly _tag: "GoOn" }
  /** The backup allows or forbids this node to campaign (`Permit.mayCampaign`). */
  | { readonly _tag: "CampaignPermitted"; readonly isPermitted: boolean }
  /** This node no longer waits for the comparison of its log with the backup (`Permit.awaitsComparison`). */
  | { readonly _tag: "ComparisonEnded" }
  /** A member has admitted this node, and says who the members are. */
  | { readonly _tag: "Welcomed"; readonly members: ReadonlyArray<Member> }
  /** This replica is a voter of a cluster that may have no leader. `founding` is the whole of a new cluster's log. */
  | { readonly _tag: "Enter"; readonly clusterId: ClusterId; readonly founding: LogEntry | null }
  /** The cluster id that a leader sent is durable now. */
  | { readonly _tag: "Adopted"; readonly clusterId: ClusterId }
  /** The disk has reached its reserve, or has free space again. */
  | {
    readonly _tag: "SpaceChanged"
    readonly full: boolean
    readonly bytes: number | null
    readonly state?: StateSpace | null
    readonly checkpointed?: LogIndex
  }
  /** The node closes: it hands over leadership and takes no more work. */
  | { readonly _tag: "Close"; readonly done: () => void }
