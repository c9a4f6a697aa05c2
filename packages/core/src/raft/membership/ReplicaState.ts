/** What the roles share with the fibers of a replica (`replicas/`), which find its cluster and close it. */
import type { Effect } from "effect"
import type { ReplicaStatus } from "../../DistKvStatus.ts"
import type { NodeId } from "../../domain/Identity.ts"
import type { DiskKind, PeerMessageOf } from "../../domain/PeerMessage.ts"
import type { Term } from "../../domain/Position.ts"
import type { RecentPeers } from "./RecentPeers.ts"

export interface ReplicaSettings {
  /** The `host:port` to look at. Empty for a node that only has a secret. */
  readonly peers: ReadonlyArray<string>
  readonly mayFound: boolean
  /** Null for the number that the membership has, if any. */
  readonly expect: number | null
  /** True if voters that keep their disks give up their votes to save the quorum (`rules/Shrinking.ts`). */
  readonly mayShrink: boolean
  readonly replaceAfterMs: number
  readonly forgetAfterMs: number
  readonly ephemeral: boolean
  readonly voter: boolean
  /** Absent if it is unknown, or does not matter (`replicas/OwnDisk.ts`). */
  readonly disk?: DiskKind | undefined
  readonly zone: string | null
}

export interface ReplicaState extends ReplicaSettings {
  /** Milliseconds since 1970, only to show when a change was made. */
  readonly wallClock: () => number
  /** As in the node's durable identity. */
  declinedVote: boolean
  /** What other replicas have said of their disks (`Disks.ts`). */
  readonly disks: Map<NodeId, DiskKind>
  /** The first term in which this process has known a leader, and the nodes that it reached at that moment. */
  firstLed: { readonly term: Term; readonly connected: ReadonlySet<string> } | null
  readonly recentPeers: RecentPeers
  /** True while the node closes, or expects to. */
  isLeaving: boolean
  /** The number of closes and signals that `isLeaving` stands for. */
  reasonsToLeave: number
  /** The voters whose note as closed was found outdated during this close (`replicas/NeededVote.ts`). */
  returned: ReadonlyArray<string>
  /** The last leader that was told of that: its term, and the last time (milliseconds, monotonic). */
  told: { readonly term: Term; readonly lastAt: number } | null
  /** The latest reply to that. */
  reply: PeerMessageOf<"LeavingReply"> | null
  /** True once the node closes as the last voter of an ephemeral cluster. The membership is then final. */
  isLast: boolean
  /** True once this run has passed the readiness check of the voters. */
  hasPlace: boolean
  /** False until a member may campaign: it first looks for rivals among its peers. */
  hasSurveyed: boolean
  /** See `SetsAside` in `replicas/Outdated.ts`. */
  setsAside?: boolean
  /** See `NodeCalls.beginClose`. Set once the replica has started. */
  beginClose?: Effect.Effect<void>
  /** The latest findings about the other replicas. */
  report: Pick<ReplicaStatus, "waiting" | "missing" | "otherClusters">
}
