/** The reports of a node about itself and its cluster. */
import type { Address, ClusterId, NodeId, PublicKey, Refusal } from "./domain/Identity.ts"
import type { SnapshotProgress } from "./domain/MemberReport.ts"
import type { Member, MemberChange } from "./domain/Membership.ts"
import type { OverloadReason } from "./domain/overload/Reason.ts"
import type { LogIndex, Revision, Term } from "./domain/Position.ts"

/** A learner is a member that does not vote. A node that is not a member (see `refused`) is a follower. */
export type RoleName = "leader" | "follower" | "candidate" | "learner"

/** A member as this node sees it. Fields that only the leader knows are null on other nodes. */
export interface MemberStatus extends Member {
  /**
   * True if the member is in contact with the leader and keeps up with the log. If no leader is known, false for a
   * member that this node cannot reach.
   */
  readonly healthy: boolean | null
  /** True if this node is connected to the member, and for the node itself. */
  readonly connected?: boolean | undefined
  /** Milliseconds since the leader last heard from it. */
  readonly lastContactMs: number | null
  /** The highest log index known to be durable on the member. */
  readonly match: LogIndex | null
  /** The number of entries of the leader's log that it lacks, without those that it will receive as a snapshot. */
  readonly lag: number | null
  /** The version of distkv that it runs. */
  readonly version: string | null
  /**
   * Members whose key it does not accept, or that it cannot reach although they run and accept its key. Such a learner
   * is not promoted.
   */
  readonly missingKeys: ReadonlyArray<NodeId> | null
  /** True if the leader refuses it, because its directory is an older copy that lacks acknowledged entries. */
  readonly rolledBack: boolean | null
  /** The progress of the snapshot that it is receiving; absent or null if there is none. */
  readonly snapshot?: SnapshotProgress | null | undefined
}

/** The state of this node and its cluster, as this node sees them. Available without a quorum. */
export interface Status {
  readonly clusterId: ClusterId | null
  readonly nodeId: NodeId
  readonly publicKey: PublicKey
  /** The current address of this node. Other members may not know it yet. */
  readonly address: Address
  readonly role: RoleName
  readonly term: Term
  readonly leader: NodeId | null
  /** The highest log index known to be committed. This node's own log may end before it. */
  readonly commit: LogIndex
  readonly applied: LogIndex
  readonly revision: Revision
  /** How many more voters may fail before the cluster loses its quorum; null if unknown. */
  readonly failureTolerance: number | null
  readonly members: ReadonlyArray<MemberStatus>
  readonly ready: Readiness
  /** Why the cluster permanently refuses this node; null if it does not. */
  readonly refused: Refusal | null
  /** The progress of the snapshot that this node is receiving; absent or null if there is none. */
  readonly snapshot?: SnapshotProgress | null | undefined
  /** Absent unless the node is a replica: one with `peers` or with a secret. */
  readonly replica?: ReplicaStatus | undefined
  /** Absent unless the node has the option `backup`. */
  readonly backup?: BackupStatus | undefined
  /** Absent unless the node has the option `redis`. */
  readonly redis?: RedisStatus | undefined
  /** Present while a disk is slow, has stalled or has failed. `problem` names the effect and the remedy. */
  readonly disk?: { readonly state: "slow" | "stalled" | "failed"; readonly problem: string } | undefined
  /** Present for as long as the cluster can be rolled back. */
  readonly upgrade?: UpgradeStatus | undefined
}

/** An upgrade whose new features are still switched off. */
export interface UpgradeStatus {
  /** The oldest version to which the cluster can return. */
  readonly rollbackTo: string
  /** When the upgrade finishes by itself, in milliseconds since 1970; null until all members are upgraded. */
  readonly finishesAt: number | null
}

/** The Redis protocol on one node. */
export interface RedisStatus {
  /** The URL for Redis clients on this node's machine. */
  readonly url: string
  /** The node that executes the commands; null before the first client, and while this node reaches none. */
  readonly owner: string | null
  /** Why there is no owner, why this node could not become it, or why writes get `OOM`; null if all is well. */
  readonly problem: string | null
  /** The keys in this node's memory, and their size in bytes. Null unless the node is or was a voter. */
  readonly keys: number | null
  readonly usedMemory: number | null
  readonly maxMemory: number
  /** The clients of this node, and how many of their commands were answered since its start. */
  readonly connections: number
  readonly commands: number
  /** The names of the commands that distkv lacks, and that any client has sent while this node was the owner. */
  readonly unknownCommands: ReadonlyArray<string>
  /** What needs attention, the most urgent first. All replicas have the owner's findings. */
  readonly findings?: ReadonlyArray<RedisFinding>
  readonly counters?: RedisCounters
}

/** A problem of Redis keys or clients. It names no single key, and no argument of a command. */
export interface RedisFinding {
  /** Such as `memoryFull`. It is also the label of the metric `distkv_redis_finding`. */
  readonly kind: string
  /** It is `critical` while writes get `OOM`. */
  readonly severity: "critical" | "warning" | "info"
  readonly title: string
  /** Names and code are in backticks. */
  readonly remedy: string
}

/** What this node has counted as the owner, since it last loaded the keys. */
export interface RedisCounters {
  /** The keys that reading commands have found, and those that were missing. */
  readonly hits: number
  readonly misses: number
  readonly evictedKeys: number
  /** The commands that have got `OOM`. */
  readonly refusedWrites: number
  /** The commands that have entered `SLOWLOG`. */
  readonly slowCommands: number
}

/** How far the continuous backup has come. The leader writes it, so only the leader knows its age. */
export interface BackupStatus {
  readonly url: string
  /** For how long the oldest change that the bucket lacks has been waiting; 0 if it has all. Null on other nodes. */
  readonly ageMs: number | null
  /** The latest revision that can be restored; null if that is not known, or there is none. */
  readonly revision: Revision | null
  /** Why this node cannot write the backup, or what it waits for there, and the remedy; null if all is well. */
  readonly problem: string | null
}

/** What a replica waits for, and what its cluster has changed by itself. */
export interface ReplicaStatus {
  /** The number of voters that the cluster keeps, or is to be bootstrapped with; null if there is none. */
  readonly expect: number | null
  /** What the replica or its cluster lacks, and the remedy; null if it lacks nothing. */
  readonly waiting: string | null
  /** The discovered addresses that do not answer, and the names that have no address. */
  readonly missing: ReadonlyArray<{ readonly address: string; readonly reason: string }>
  /** Members of other clusters that this member has met. Clusters never merge. */
  readonly otherClusters: ReadonlyArray<{ readonly clusterId: ClusterId; readonly address: string }>
  /** The zones whose loss would end the quorum. Absent unless a voter has a zone. */
  readonly criticalZones?: ReadonlyArray<string> | undefined
  /** The latest changes that leaders have made by themselves, the oldest first. */
  readonly changes: ReadonlyArray<MemberChange>
  /** The number of all such changes. */
  readonly changeCount: number
}

/** The readiness checks. The node is ready when all of them are true. */
export interface Readiness {
  /** A leader is known and was in contact within the last election timeout. */
  readonly leader: boolean
  /** The node has applied everything that was committed an election timeout ago, and is not receiving a snapshot. */
  readonly applied: boolean
  /** The storage works, has not stalled, and has free space. */
  readonly storage: boolean
  /** Present, and false, only on a leader whose writes wait for a bucket that it cannot reach. */
  readonly bucket?: boolean
  /** The node is not shutting down. */
  readonly open: boolean
  /** This node is a member of a cluster that does not refuse it, and has finished its upgrade to 0.9.0. */
  readonly member: boolean
  /**
   * Only on a replica: it votes, or it has seen all expected voters alive since its start. So a rolling update that
   * waits for readiness does not stop a voter while another one has not been replaced yet.
   */
  readonly voters?: boolean
}

/** Watches, leases, transactions and history. The counters count the entries that this node has applied. */
export interface StoreMetrics {
  /** Open watches on this node. */
  readonly watches: number
  readonly leases: number
  /** Leases that ended because they were not kept alive. */
  readonly leasesExpired: number
  /** Keys with a time to live, and how many were deleted at its end. */
  readonly ttlKeys: number
  readonly ttlKeysExpired: number
  /** Transactions whose guards held, and those whose guards did not. Those that only read are not counted. */
  readonly txnsSucceeded: number
  readonly txnsFailed: number
  /** The oldest revision that can be read. */
  readonly compactRevision: number
  /** The size of the keys and values in the history. */
  readonly historyBytes: number
}

/** Counters and gauges of this node. */
export interface NodeMetrics {
  readonly electionsStarted: number
  readonly leaderChanges: number
  readonly preVotesRejected: number
  /** How often this node stalled for more than half an election timeout while it was the leader. */
  readonly leaderPauses: number
  /** How often the digests of the members' states differed and none had a majority. */
  readonly disagreements: number
  readonly proposalsPending: number
  readonly proposals: number
  readonly proposalsFailed: number
  readonly readsPending: number
  readonly reads: number
  readonly readRounds: number
  readonly forwarded: number
  /** Forwarded writes that were sent again because no reply came. */
  readonly retried: number
  /** Open sessions, including those of the members themselves. */
  readonly sessions: number
  /** The calls at this node that got `Overloaded`. A remote client adds those that it has refused itself. */
  readonly overloaded: number
  /** The same by the error's `reason`. */
  readonly overloadedBy?: Readonly<Record<OverloadReason | "unknown", number>> | undefined
  /** Messages dropped and forwarded writes refused because a peer exceeded its share of the inbox. */
  readonly peerMessagesDropped: number
  readonly peerWritesRefused: number
  readonly logCommits: number
  readonly logCommitSeconds: number
  readonly logBytes: number
  readonly logEntries: number
  readonly checkpoints: number
  readonly checkpointSeconds: number
  readonly overlayBytes: number
  /** Snapshots built for followers, and the time spent on them. */
  readonly snapshotsBuilt: number
  readonly snapshotBuildSeconds: number
  readonly snapshotSentBytes: number
  readonly snapshotReceivedBytes: number
  /** Snapshots installed as the state, and the time from their last byte until then. */
  readonly snapshotsInstalled: number
  readonly snapshotInstallSeconds: number
  /** Snapshots that could not be built, read, stored or installed. */
  readonly snapshotsFailed: number
  /** The last log index of the latest snapshot that was built or installed; 0 if there was none. */
  readonly snapshotLastIndex: number
  readonly snapshotBuilding: boolean
  readonly snapshotReceiving: boolean
  readonly keys: number
  /** Free disk space above the reserve; null or absent if it is not known. */
  readonly diskAvailableBytes?: number | null | undefined
  /** Free disk space and reusable pages, including the reserve; null or absent if it is not known. */
  readonly diskFreeBytes?: number | null | undefined
  /** The size of the state on disk, without the log; null or absent if it is not known. */
  readonly stateBytes?: number | null | undefined
  /** The same without free pages, which `distkv defrag` would give back. */
  readonly stateUsedBytes?: number | null | undefined
  /** The limit of `stateUsedBytes`; null or absent if there is none. */
  readonly quotaBytes?: number | null | undefined
  readonly store?: StoreMetrics | undefined
  readonly peers: ReadonlyArray<{
    readonly id: NodeId
    readonly connected: boolean
    readonly sentBytes: number
    readonly receivedBytes: number
    readonly droppedMessages: number
  }>
}
