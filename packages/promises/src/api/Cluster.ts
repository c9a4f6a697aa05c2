/** The members of a cluster, and the reports of a node. `docs/operations/monitoring.md` explains the reports. */
import type { OverloadReason } from "./DistKvError.ts"
import type { Abortable, CallOptions } from "./Keys.ts"

/** A member of a cluster. */
export interface Member {
  readonly id: string
  /** The id of its data directory; null until the first contact. */
  readonly incarnation: string | null
  readonly publicKey: string
  /** The `host:port` at which other nodes reach it. */
  readonly address: string
  /** The URL of its HTTP interface. */
  readonly http: string | null
  /** A `joining` member is a learner that becomes a voter by itself, if the cluster lacks one. */
  readonly standing: "voter" | "learner" | "joining"
}

/** The progress of a snapshot that a member is receiving. */
export interface SnapshotProgress {
  readonly receivedBytes: number
  readonly sizeBytes: number | null
}

/** A member as this node sees it. Fields that only the leader knows are null on other nodes. */
export interface MemberStatus extends Member {
  /** True if it is in contact with the leader and keeps up with the log. */
  readonly healthy: boolean | null
  readonly connected?: boolean | undefined
  readonly lastContactMs: number | null
  /** The highest log index known to be durable on it. */
  readonly match: number | null
  /** The number of log entries that it lacks. */
  readonly lag: number | null
  readonly version: string | null
  /** Members whose key it does not accept, or that it cannot reach. */
  readonly missingKeys: ReadonlyArray<string> | null
  /** True if its directory is an older copy that lacks acknowledged entries. */
  readonly rolledBack: boolean | null
  readonly snapshot?: SnapshotProgress | null | undefined
}

/** The state of a node and its cluster, as the node sees them. Available without a quorum. */
export interface Status {
  readonly clusterId: string | null
  readonly nodeId: string
  readonly publicKey: string
  readonly address: string
  readonly role: "leader" | "follower" | "candidate" | "learner"
  readonly term: number
  readonly leader: string | null
  readonly commit: number
  readonly applied: number
  readonly revision: number
  /** How many more voters may fail before the cluster loses its quorum; null if unknown. */
  readonly failureTolerance: number | null
  readonly members: ReadonlyArray<MemberStatus>
  /** The node is ready when all of these are true. */
  readonly ready: {
    readonly leader: boolean
    readonly applied: boolean
    readonly storage: boolean
    /** Present, and false, only on a leader whose writes wait for a bucket that it cannot reach. */
    readonly bucket?: boolean
    readonly open: boolean
    readonly member: boolean
    readonly voters?: boolean
  }
  /** Why the cluster permanently refuses this node; null if it does not. */
  readonly refused: "removed" | "rolledBack" | null
  readonly snapshot?: SnapshotProgress | null | undefined
  /** Absent unless the node has `peers` or a secret. */
  readonly replica?: ReplicaStatus | undefined
  /** Present while a disk is slow, has stalled or has failed. `problem` names the effect and the remedy. */
  readonly disk?: { readonly state: "slow" | "stalled" | "failed"; readonly problem: string } | undefined
  /** Present for as long as the cluster can be rolled back. */
  readonly upgrade?: {
    /** The oldest version to which the cluster can return. */
    readonly rollbackTo: string
    /** When the upgrade finishes by itself, in milliseconds since 1970; null until all members are upgraded. */
    readonly finishesAt: number | null
  } | undefined
  /** How far the continuous backup has come. Absent unless the node has the option `backup`. */
  readonly backup?: {
    readonly url: string
    /**
     * For how long the oldest change that the bucket lacks has been waiting; 0 if it has all. Only the leader knows.
     */
    readonly ageMs: number | null
    /** The latest revision that can be restored; null if that is not known, or there is none. */
    readonly revision: number | null
    /** Why this node cannot write the backup, or what it waits for there, and the remedy. */
    readonly problem: string | null
  } | undefined
  /** The Redis protocol on this node. Absent unless it has the option `redis`. */
  readonly redis?: {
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
    readonly findings?: ReadonlyArray<{
      /** Such as `memoryFull`. It is also the label of the metric `distkv_redis_finding`. */
      readonly kind: string
      /** It is `critical` while writes get `OOM`. */
      readonly severity: "critical" | "warning" | "info"
      readonly title: string
      /** Names and code are in backticks. */
      readonly remedy: string
    }>
    /** What this node has counted as the owner, since it last loaded the keys. */
    readonly counters?: {
      /** The keys that reading commands have found, and those that were missing. */
      readonly hits: number
      readonly misses: number
      readonly evictedKeys: number
      /** The commands that have got `OOM`. */
      readonly refusedWrites: number
      /** The commands that have entered `SLOWLOG`. */
      readonly slowCommands: number
    }
  } | undefined
}

/** The state of a replica, and the changes that its cluster has made by itself. */
export interface ReplicaStatus {
  readonly expect: number | null
  /** The thing that the replica or its cluster lacks, and the remedy. */
  readonly waiting: string | null
  readonly missing: ReadonlyArray<{ readonly address: string; readonly reason: string }>
  readonly otherClusters: ReadonlyArray<{ readonly clusterId: string; readonly address: string }>
  /** The zones whose loss would end the quorum. Absent unless a voter has a zone. */
  readonly criticalZones?: ReadonlyArray<string> | undefined
  readonly changes: ReadonlyArray<{
    readonly at: number
    readonly member: string
    readonly action: "promoted" | "demoted" | "forgotten"
    readonly reason: string
  }>
  readonly changeCount: number
}

/** The counters and gauges of a node. They are those of `NodeMetrics` in `distkv`, which describes them. */
export interface NodeMetrics {
  readonly electionsStarted: number
  readonly leaderChanges: number
  readonly preVotesRejected: number
  readonly leaderPauses: number
  readonly disagreements: number
  readonly proposalsPending: number
  readonly proposals: number
  readonly proposalsFailed: number
  readonly readsPending: number
  readonly reads: number
  readonly readRounds: number
  readonly forwarded: number
  readonly retried: number
  readonly sessions: number
  /** The calls at this node that got `Overloaded`. */
  readonly overloaded: number
  /** The same by the error's `reason`. */
  readonly overloadedBy?: Readonly<Record<OverloadReason | "unknown", number>> | undefined
  readonly peerMessagesDropped: number
  readonly peerWritesRefused: number
  readonly logCommits: number
  readonly logCommitSeconds: number
  readonly logBytes: number
  readonly logEntries: number
  readonly checkpoints: number
  readonly checkpointSeconds: number
  readonly overlayBytes: number
  readonly snapshotsBuilt: number
  readonly snapshotBuildSeconds: number
  readonly snapshotSentBytes: number
  readonly snapshotReceivedBytes: number
  readonly snapshotsInstalled: number
  readonly snapshotInstallSeconds: number
  readonly snapshotsFailed: number
  readonly snapshotLastIndex: number
  readonly snapshotBuilding: boolean
  readonly snapshotReceiving: boolean
  readonly keys: number
  readonly diskAvailableBytes?: number | null | undefined
  /** Free disk space and reusable pages, including the reserve; null or absent if it is not known. */
  readonly diskFreeBytes?: number | null | undefined
  readonly stateBytes?: number | null | undefined
  readonly stateUsedBytes?: number | null | undefined
  readonly quotaBytes?: number | null | undefined
  readonly store?: {
    readonly watches: number
    readonly leases: number
    readonly leasesExpired: number
    readonly ttlKeys: number
    readonly ttlKeysExpired: number
    readonly txnsSucceeded: number
    readonly txnsFailed: number
    readonly compactRevision: number
    readonly historyBytes: number
  } | undefined
  readonly peers: ReadonlyArray<{
    readonly id: string
    readonly connected: boolean
    readonly sentBytes: number
    readonly receivedBytes: number
    readonly droppedMessages: number
  }>
}

/** The options of `join`. */
export interface JoinOptions extends CallOptions {
  /** Remain a learner, which receives all entries but does not vote. */
  readonly learner?: boolean | undefined
}

/** A node to add to the cluster. */
export interface AddMember extends Pick<Member, "id" | "address" | "publicKey"> {
  readonly learner?: boolean | undefined
}

/** The options of a change of the membership. */
export interface ChangeOptions extends CallOptions {
  /** Make the change even if it leaves no live quorum, or if the learner is not ready. */
  readonly force?: boolean | undefined
}

/** The calls for members. Replicas need none of the changes: their cluster makes them by itself. */
export interface Members {
  readonly list: (options?: Abortable) => Promise<ReadonlyArray<MemberStatus>>
  /** Adds a node. It catches up as a learner and is then made a voter, unless `learner` is set. */
  readonly add: (member: AddMember, options?: CallOptions) => Promise<Member>
  /** Removes a member permanently: its id and key cannot be used again. */
  readonly remove: (id: string, options?: ChangeOptions) => Promise<void>
  /** Makes a learner a voter, once it has caught up. */
  readonly promote: (id: string, options?: ChangeOptions) => Promise<Member>
  /** Makes a voter a learner. */
  readonly demote: (id: string, options?: ChangeOptions) => Promise<Member>
  /** Sets the address of a member that other nodes cannot reach. */
  readonly updateAddress: (id: string, address: string, options?: CallOptions) => Promise<Member>
}
