/**
 * All messages between nodes. Nothing else can cross the wire.
 *
 * The sender is not part of a message: the transport authenticates it and names it on the `Envelope`.
 */
import { Schema } from "effect"
import { DistKvError } from "../DistKvError.ts"
import { TraceContext } from "./calls/TraceContext.ts"
import { Outcome } from "./Command.ts"
import { Address, ClusterId, HttpAddress, Incarnation, NodeId, PublicKey, Refusal } from "./Identity.ts"
import { LeaseId, maxLeasesAtOnce } from "./Lease.ts"
import type { LogEntry } from "./LogEntry.ts"
import { LogEntryFields } from "./LogEntry.ts"
import { ClusterReport } from "./MemberReport.ts"
import { Member } from "./Membership.ts"
import { LogId, LogIndex, maxTermStarts, Term } from "./Position.ts"
import { SnapshotId } from "./Snapshot.ts"

const count = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }))

/** The longest time a call may take, in milliseconds. A higher `remainingMs` of a peer counts as this. */
export const maxCallMs = 60_000

/** The longest limit of silence that fits into an append. */
export const maxSilenceLimitMs = 0x7fff

/** The state of a node's link to another member. The leader promotes only members that every live voter can reach. */
export const Link = Schema.Struct({ id: NodeId, accepts: Schema.Boolean, connected: Schema.Boolean })
export type Link = typeof Link.Type

/** A `fleeting` disk ends with its container or pod, and a `lasting` one does not. */
export const DiskKind = Schema.Literals(["lasting", "fleeting"])
export type DiskKind = typeof DiskKind.Type

/** A follower's disk space. */
const SpaceReport = Schema.Struct({
  /** The bytes for more data, after the checkpoint at `checkpointed`. */
  room: count,
  checkpointed: LogIndex,
  /** The size of its state, if it has no room for the next entry or for the snapshot. */
  stalledWith: Schema.optionalKey(count),
  /** It has discarded its state for a snapshot that ends here, and takes no entries until it has one. */
  discardedFor: Schema.optionalKey(LogId)
})
export type SpaceReport = typeof SpaceReport.Type

/** A change of the cluster, or a question about it, that any node passes on to its leader. */
export const AdminCommand = Schema.TaggedUnion({
  /** A node asks to become a member itself. */
  Join: {
    id: NodeId,
    incarnation: Incarnation,
    publicKey: PublicKey,
    address: Address,
    http: Schema.NullOr(HttpAddress),
    learner: Schema.Boolean
  },
  /** An operator adds a node that awaits a join. */
  AddMember: { id: NodeId, publicKey: PublicKey, address: Address, learner: Schema.Boolean },
  /** Removes a member for good; its id and key never come back. */
  RemoveMember: { id: NodeId, force: Schema.Boolean },
  /** Makes a learner a voter, once it has caught up and every live voter reaches it. */
  PromoteMember: { id: NodeId, force: Schema.Boolean },
  /** Makes a voter a learner. */
  DemoteMember: { id: NodeId, force: Schema.Boolean },
  /** Sets the address of a member that cannot report it itself. */
  UpdateAddress: { id: NodeId, address: Address },
  /** Hands leadership to `to`, or to the voter that is furthest ahead. */
  Transfer: { to: Schema.NullOr(NodeId) },
  /** Asks for the leader's view of the members; changes nothing. */
  Report: {},
  /**
   * Asks how long leases will last, and keeps them alive if it `renews` them. With `uploaded`, the answer waits until
   * the bucket has all writes that were committed before.
   */
  LeaseTimes: {
    leases: Schema.Array(LeaseId).check(Schema.isMaxLength(maxLeasesAtOnce)),
    renews: Schema.Boolean,
    uploaded: Schema.optionalKey(Schema.Literal(true))
  },
  /** `RaiseLevel` for level 1. A node of 0.9.0 sends it before a pause or a priority, in a cluster of level 0. */
  FinishUpgrade: {},
  /** Raises the cluster to this level, without waiting for the end of the time for a rollback. */
  RaiseLevel: { level: count }
})
export type AdminCommand = typeof AdminCommand.Type

/** The answer to an `AdminCommand`. */
export const AdminResult = Schema.TaggedUnion({
  /** `members` are all members, so that the new one knows its peers before it receives the log. */
  Admitted: { member: Member, clusterId: ClusterId, members: Schema.optionalKey(Schema.Array(Member)) },
  /** The member as it is from now on. */
  Changed: { member: Member },
  Removed: { id: NodeId },
  Transferred: { leader: NodeId, term: Term },
  Reported: { report: ClusterReport },
  /** Milliseconds until each lease ends unless it is kept alive; null if there is none, or its end has been decided. */
  LeaseTimes: { times: Schema.Array(Schema.NullOr(count)) },
  /** The requested features are on. `isNew` is true if this request has switched them on. */
  Upgraded: { isNew: Schema.Boolean },
  Failed: { error: DistKvError },
  /** This node is not the leader, or not any more; nothing was done. */
  NotLeader: {}
})
export type AdminResult = typeof AdminResult.Type

/** How a forwarded write ended at the leader. */
export const ForwardResult = Schema.TaggedUnion({
  /** Applied at `index`; the forwarding node answers its caller once it has applied that index too. */
  Applied: { index: LogIndex, outcome: Outcome },
  /** It entered no log, and this copy never will. */
  NotLeader: {},
  /** It entered no log, for the reason given. */
  Refused: { error: DistKvError },
  /** It may have entered a log. */
  Unknown: {},
  /** Only in answer to a `ForwardInquiry`: the leader did not take it, and this copy never enters a log. */
  Absent: {}
})
export type ForwardResult = typeof ForwardResult.Type

const fields = {
  /** Asks for a vote (§5.2). With `preVote` nothing is recorded (thesis §9.6); `transfer` overrides stickiness. */
  VoteRequest: { term: Term, preVote: Schema.Boolean, transfer: Schema.Boolean, lastLog: LogId },
  /** A granted pre-vote carries the term asked about, every other reply the voter's own. */
  VoteReply: { term: Term, preVote: Schema.Boolean, granted: Schema.Boolean },
  /**
   * Accepts everything up to `index` as equal to the leader's log and durable, or (`matched` false) rejects an append
   * whose `previous.index` was `index`, with the last entry of the sender's log that may match as `hint`.
   * `round` is the highest round received from this leader in this term.
   */
  AppendReply: { term: Term, matched: Schema.Boolean, index: LogIndex, hint: LogId, round: count },
  /** Tells the target of a leadership transfer to campaign at once (thesis §3.10). */
  TimeoutNow: { term: Term },
  /**
   * A follower's links to the other members, sent twice in an election timeout. `version` is the version of its
   * program, and `full` means that it can take no more load: its disk reserve is reached, it is behind in applying, or
   * its disk is slow. `withholdsMs`: for so many milliseconds of its own
   * clock it grants no vote after contact with a leader, and after its own start, as leases need; absent if it does not
   * promise this.
   * `leaving`: it is closing, and wants to lose its vote first. `ephemeral`: once closed, it does not come back.
   */
  LinkReport: {
    term: Term,
    links: Schema.Array(Link),
    version: Schema.String,
    full: Schema.Boolean,
    withholdsMs: Schema.optionalKey(count),
    /** The sender's wall clock, if it has `countDowntime`. */
    wallMs: Schema.optionalKey(count),
    /** The sender's wall clock, while an upgrade is unfinished (`MemberClocks.ts`). */
    upgradeWallMs: Schema.optionalKey(count),
    /** The level of the sender's program (`Features.ts`). */
    level: Schema.optionalKey(count),
    /** The sender is short of CPU time (`CpuShortage.ts`), or was so lately. */
    starved: Schema.optionalKey(Schema.Literal(true)),
    /** The sender's settings ask that commits wait for their upload (`UploadHold.ts`). */
    awaitsUploads: Schema.optionalKey(Schema.Literal(true)),
    /** The ranges that the sender watches. With them, the leader may defer all else. */
    watched: Schema.optionalKey(Schema.Array(Schema.Struct({ from: Schema.String, to: Schema.NullOr(Schema.String) }))),
    leaving: Schema.optionalKey(Schema.Literal(true)),
    space: Schema.optionalKey(SpaceReport),
    ephemeral: Schema.optionalKey(Schema.Literal(true)),
    zone: Schema.optionalKey(Schema.String.check(Schema.isMaxLength(255))),
    /** False if the sender must never vote. True if it is a learner only because that was so in an earlier run. */
    voter: Schema.optionalKey(Schema.Boolean),
    disk: Schema.optionalKey(DiskKind)
  },
  /**
   * The leader's reply to a report with `leaving`. It names all members that close. `released`: the receiver has no
   * vote, and gets none.
   */
  LeavingReply: { term: Term, closing: Schema.Array(NodeId), released: Schema.Boolean },
  /**
   * A digest of the state after the entry at `index` (`store/StateDigest.ts`). A leader sends its own, and each
   * follower answers with its own. `majority` means that most voters have this digest, so a node with another one has
   * diverged.
   */
  StateDigest: { term: Term, index: LogIndex, digest: count, majority: Schema.Boolean },
  /**
   * Passes a client's write to the leader of `leaderTerm`. `run` is drawn at random by each start of the sender, and
   * `id` rises with every request of a run: the leader executes each at most once. `record` is an unstamped log record.
   * Only a sampled write has `trace`.
   */
  ForwardRequest: {
    run: count,
    id: count,
    leaderTerm: Term,
    hops: count,
    remainingMs: count,
    record: Schema.Uint8Array,
    trace: Schema.optionalKey(TraceContext)
  },
  ForwardReply: { id: count, result: ForwardResult },
  /**
   * Asks the leader of `leaderTerm` about forwarded writes without an answer. It answers for those that are in no log
   * (`Absent`). The sender learns the outcome of the others when it applies them.
   */
  ForwardInquiry: { run: count, leaderTerm: Term, ids: Schema.Array(count) },
  /** Asks the leader for a read index (thesis §6.4); one request serves all reads that wait at the sender. */
  ReadIndexRequest: { id: count, term: Term, remainingMs: count },
  /** `index` is null when the node cannot confirm its leadership. `clock` is the store's time, as in an append. */
  ReadIndexReply: { id: count, index: Schema.NullOr(LogIndex), clock: Schema.optionalKey(count) },
  AdminRequest: { id: count, hops: count, remainingMs: count, command: AdminCommand },
  AdminReply: { id: count, result: AdminResult },
  /**
   * Tells a node that it is refused for good. `removed` comes from any member that knows the removal to be committed,
   * or from its transport instead of a connection. `rolledBack` comes from the leader of `term`, which remembers that
   * the node had acknowledged the entry `lost` in this term.
   */
  Refused: { term: Term, reason: Refusal, lost: LogId }
}

/**
 * A piece of a snapshot (thesis §5.1) from `offset` on. Without data it asks for the receiver's progress.
 *
 * The answer is the progress of the snapshot `id`: the receiver needs the bytes from `offset` on (`receiving`),
 * installs it (`installing`), has all of it in its log or state (`done`), or found it damaged (`damaged`).
 */
const snapshotHeader = { term: Term, id: SnapshotId, offset: count }

/** The first index of each recent term in a snapshot, oldest first (`raft/rules/LostEntries.ts`). */
const termStarts = Schema.Array(LogId).check(Schema.isMinLength(1), Schema.isMaxLength(maxTermStarts))

/**
 * Replicates entries after `previous`, or (without entries) is a heartbeat (§5.3). `round` numbers the leader's rounds
 * of contact. `clock` is the time of the store's clock, sent only while keys have a time to live.
 * After `silenceLimitMs` without a further byte, the leader may be suspected (`raft/timing/SilenceLimit.ts`).
 */
const appendHeader = {
  term: Term,
  previous: LogId,
  committed: LogIndex,
  round: count,
  clock: Schema.optionalKey(count),
  silenceLimitMs: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: maxSilenceLimitMs })))
}

/** The Schema of all messages, with the fields of log entries. The hand-written codec is tested against it. */
export const PeerMessageFields = Schema.TaggedUnion({
  ...fields,
  SnapshotPiece: { ...snapshotHeader, termStarts: Schema.optionalKey(termStarts), data: Schema.Uint8Array },
  SnapshotReply: { ...snapshotHeader, progress: Schema.Literals(["receiving", "installing", "done", "damaged"]) },
  AppendRequest: { ...appendHeader, entries: Schema.Array(LogEntryFields) }
})
export type PeerMessageFields = typeof PeerMessageFields.Type

type Plain = Exclude<PeerMessageFields, { readonly _tag: "AppendRequest" }>

/** An append as the program handles it: entries are held as the bytes of their records. */
export interface AppendRequest {
  readonly _tag: "AppendRequest"
  readonly term: Term
  readonly previous: LogId
  readonly committed: LogIndex
  readonly round: number
  readonly clock?: number
  readonly silenceLimitMs?: number
  readonly entries: ReadonlyArray<LogEntry>
}

/** Any message between two nodes. */
export type PeerMessage = Plain | AppendRequest
/** The message with this tag. */
export type PeerMessageOf<Tag extends PeerMessage["_tag"]> = Extract<PeerMessage, { readonly _tag: Tag }>

/**
 * A message and its sender. The transport has authenticated all of the sender but `clusterId`, which is only stated.
 */
export interface Envelope {
  readonly from: NodeId
  readonly incarnation: Incarnation
  readonly publicKey: PublicKey
  /** Null while the sender belongs to no cluster. */
  readonly clusterId: ClusterId | null
  /** The features that the sender announced, if the transport knows them. */
  readonly features?: number | undefined
  /** The level that the sender announced, if the transport knows it. */
  readonly level?: number | undefined
  readonly message: PeerMessage
}

/** The lane a message travels on: raft traffic, or control requests and bulk data, which must not delay it. */
export const laneOf = (message: PeerMessage): "raft" | "control" | "bulk" => {
  switch (message._tag) {
    case "SnapshotPiece":
    case "SnapshotReply":
      return "bulk"
    case "AdminRequest":
    case "AdminReply":
    case "ForwardRequest":
    case "ForwardReply":
    case "ForwardInquiry":
    case "ReadIndexRequest":
    case "ReadIndexReply":
      return "control"
    default:
      return "raft"
  }
}
