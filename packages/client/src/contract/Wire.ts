/**
 * The JSON shapes of the HTTP interface.
 *
 * Revisions, terms, indexes and leases are decimal strings, because they can be larger than the integers that JSON
 * parsers of other languages represent exactly. Counts, versions and milliseconds are numbers. Values are base64.
 */
import {
  Address,
  ClusterId,
  type Entry,
  Incarnation,
  Key,
  LeaseId,
  LogIndex,
  MemberChange,
  NodeId,
  PublicKey,
  Refusal,
  Revision,
  SnapshotProgress,
  Standing,
  Term,
  type WriteOutcome
} from "@distkv/core/internal/contract"
import { Schema, SchemaTransformation } from "effect"
import { toBase64 } from "./Base64.ts"

const digits = Schema.String.check(
  Schema.isPattern(/^(0|[1-9][0-9]{0,15})$/, { expected: "a decimal number without leading zeros" })
)

const fromDigits = SchemaTransformation.transform<number, string>({ decode: Number, encode: String })

/** A store revision, as a decimal string. */
export const RevisionText = digits.pipe(Schema.decodeTo(Revision, fromDigits))

/** A lease, as a decimal string. */
export const LeaseText = digits.pipe(Schema.decodeTo(LeaseId, fromDigits))

/** A term, as a decimal string. */
export const TermText = digits.pipe(Schema.decodeTo(Term, fromDigits))

/** A log index, as a decimal string. */
export const LogIndexText = digits.pipe(Schema.decodeTo(LogIndex, fromDigits))

const metadata = {
  key: Key,
  createRevision: RevisionText,
  modRevision: RevisionText,
  version: Schema.Int.check(Schema.isGreaterThanOrEqualTo(1)),
  lease: Schema.NullOr(LeaseText),
  /** The time to live as it was set, and what is left of it, in milliseconds. */
  ttl: Schema.NullOr(Schema.Int),
  expiresInMs: Schema.optionalKey(Schema.Int)
}

/** An entry; `value` is base64. */
export const EntryJson = Schema.Struct({ ...metadata, value: Schema.Uint8ArrayFromBase64 })
export type EntryJson = typeof EntryJson.Type

/** The entry that made a compare-and-set fail. `value` is null if it is larger than 64 KiB. */
export const CurrentJson = Schema.Struct({ ...metadata, value: Schema.NullOr(Schema.Uint8ArrayFromBase64) })
export type CurrentJson = typeof CurrentJson.Type

/** The largest current value that a failed compare-and-set returns, in bytes. */
export const maxCurrentValueBytes = 64 * 1024

/** Entries that are set at one revision; values are base64. */
export const SetManyJson = Schema.Struct({
  entries: Schema.Array(Schema.Struct({ key: Key, value: Schema.Uint8ArrayFromBase64 }))
})

/** A response that has only a revision. */
export const RevisionJson = Schema.Struct({ revision: RevisionText })

/** The response to setting a key. */
export const SetJson = Schema.Struct({
  revision: RevisionText,
  created: Schema.Boolean,
  previous: Schema.optionalKey(Schema.NullOr(EntryJson))
})

/** The response to deleting a key. */
export const DeleteJson = Schema.Struct({
  revision: RevisionText,
  deleted: Schema.Boolean,
  previous: Schema.optionalKey(Schema.NullOr(EntryJson))
})

/** One page of a range. */
export const ListJson = Schema.Struct({
  revision: RevisionText,
  entries: Schema.Array(EntryJson),
  more: Schema.Boolean,
  /** The number of entries in the whole range, on request. */
  count: Schema.optionalKey(Schema.Int)
})

/** The last line of a list as `application/x-ndjson`. Without it, the list is incomplete. */
export const ListedJson = Schema.Struct({ revision: RevisionText, count: Schema.Int })

/** The response to deleting a range. */
export const DeleteRangeJson = Schema.Struct({
  revision: RevisionText,
  deleted: Schema.Int,
  /** Only in answer to a call with a limit. */
  more: Schema.optionalKey(Schema.Boolean)
})

/** A session for idempotent writes. */
export const SessionJson = Schema.Struct({ session: Schema.String })

/** The outcome of a write in a session. `notApplied` is final too. */
export const OutcomeJson = Schema.Struct({
  outcome: Schema.Literals(["applied", "refused", "notApplied"]),
  revision: RevisionText,
  created: Schema.optionalKey(Schema.Boolean),
  deleted: Schema.optionalKey(Schema.Int),
  session: Schema.optionalKey(Schema.String),
  succeeded: Schema.optionalKey(Schema.Boolean),
  reason: Schema.optionalKey(Schema.Literals(["CompareFailed", "TooManyEntries", "LeaseNotFound"]))
})
export type OutcomeJson = typeof OutcomeJson.Type

/** Encodes an outcome. `toOutcome` decodes it. */
export const outcomeText = (outcome: WriteOutcome): string => {
  const { _tag, revision, ...rest } = outcome
  const name = _tag === "Applied" ? "applied" : _tag === "Refused" ? "refused" : "notApplied"
  return JSON.stringify({ outcome: name, revision: String(revision), ...rest })
}

/** Converts a decoded `OutcomeJson` to the result of `DistKv.outcome`. */
export const toOutcome = (json: OutcomeJson): WriteOutcome => {
  const { created, deleted, outcome, reason, revision, session, succeeded } = json
  switch (outcome) {
    case "applied":
      return {
        _tag: "Applied",
        revision,
        ...(created === undefined ? {} : { created }),
        ...(deleted === undefined ? {} : { deleted }),
        ...(session === undefined ? {} : { session }),
        ...(succeeded === undefined ? {} : { succeeded })
      }
    case "refused":
      return { _tag: "Refused", revision, reason: reason ?? "CompareFailed" }
    case "notApplied":
      return { _tag: "NotApplied", revision }
  }
}

/** The role of a node in its cluster. */
export const RoleJson = Schema.Literals(["leader", "follower", "candidate", "learner"])

/** A member. Fields that only the leader knows are null if there is no leader or it does not answer in time. */
export const MemberJson = Schema.Struct({
  id: NodeId,
  address: Schema.String,
  http: Schema.NullOr(Schema.String),
  role: RoleJson,
  voter: Schema.Boolean,
  /** The leader reaches it, and it keeps up. Without a leader: false if the answering node cannot reach it. */
  healthy: Schema.NullOr(Schema.Boolean),
  /** True if the answering node is connected to it. Absent if that node's transport does not say. */
  connected: Schema.optionalKey(Schema.Boolean),
  lastContactMs: Schema.NullOr(Schema.Number),
  match: Schema.NullOr(LogIndexText),
  lag: Schema.NullOr(Schema.Int),
  version: Schema.NullOr(Schema.String),
  fingerprint: Schema.String,
  missingKeys: Schema.NullOr(Schema.Array(NodeId)),
  /** The progress of the snapshot that it receives; absent if it receives none. */
  snapshot: Schema.optionalKey(SnapshotProgress),
  publicKey: PublicKey,
  incarnation: Schema.NullOr(Incarnation),
  standing: Standing,
  rolledBack: Schema.NullOr(Schema.Boolean)
})
export type MemberJson = typeof MemberJson.Type

/** Encryption by ssh2's native addon or in JavaScript, which takes several times as much processor time. */
export const EncryptionJson = Schema.Literals(["native", "JavaScript"])
export type EncryptionJson = typeof EncryptionJson.Type

/** The conditions of a node's readiness. It is ready if all are true. */
export const ReadinessJson = Schema.Struct({
  leader: Schema.Boolean,
  applied: Schema.Boolean,
  storage: Schema.Boolean,
  open: Schema.Boolean,
  member: Schema.Boolean,
  bucket: Schema.optionalKey(Schema.Boolean),
  /** Only on a replica. */
  voters: Schema.optionalKey(Schema.Boolean)
})

/** How far the continuous backup has come. Only the leader knows its age. */
const BackupJson = Schema.Struct({
  url: Schema.String,
  ageMs: Schema.NullOr(Schema.Int),
  revision: Schema.NullOr(RevisionText),
  problem: Schema.NullOr(Schema.String)
})

/** Redis' protocol on one node. */
const RedisJson = Schema.Struct({
  url: Schema.String,
  owner: Schema.NullOr(Schema.String),
  problem: Schema.NullOr(Schema.String),
  keys: Schema.NullOr(Schema.Int),
  usedMemory: Schema.NullOr(Schema.Int),
  maxMemory: Schema.Int,
  connections: Schema.Int,
  commands: Schema.Int,
  unknownCommands: Schema.Array(Schema.String),
  findings: Schema.optionalKey(Schema.Array(Schema.Struct({
    kind: Schema.String,
    severity: Schema.Literals(["critical", "warning", "info"]),
    title: Schema.String,
    remedy: Schema.String
  }))),
  counters: Schema.optionalKey(Schema.Struct({
    hits: Schema.Int,
    misses: Schema.Int,
    evictedKeys: Schema.Int,
    refusedWrites: Schema.Int,
    slowCommands: Schema.Int
  }))
})

/** What a replica waits for, and what its cluster has changed by itself. */
const ReplicaJson = Schema.Struct({
  expect: Schema.NullOr(Schema.Int),
  waiting: Schema.NullOr(Schema.String),
  missing: Schema.Array(Schema.Struct({ address: Schema.String, reason: Schema.String })),
  otherClusters: Schema.Array(Schema.Struct({ clusterId: ClusterId, address: Schema.String })),
  criticalZones: Schema.optional(Schema.Array(Schema.String)),
  changes: Schema.Array(MemberChange),
  changeCount: Schema.Int
})

/** One node's view of its cluster, which is available without a quorum. */
export const ClusterJson = Schema.Struct({
  clusterId: Schema.NullOr(ClusterId),
  nodeId: NodeId,
  role: RoleJson,
  term: TermText,
  leader: Schema.NullOr(NodeId),
  commit: LogIndexText,
  applied: LogIndexText,
  failureTolerance: Schema.NullOr(Schema.Int),
  /** The implementation that encrypts packets to other nodes; absent if the transport does not say. */
  encryption: Schema.optionalKey(EncryptionJson),
  /** Why the cluster permanently refuses this node; absent if it does not. */
  refused: Schema.optionalKey(Refusal),
  /** The progress of the snapshot that this node receives; absent if it receives none. */
  snapshot: Schema.optionalKey(SnapshotProgress),
  address: Address,
  publicKey: PublicKey,
  revision: RevisionText,
  /** The checks behind `/readyz`. */
  ready: ReadinessJson,
  /** Absent unless the node is a replica. */
  replica: Schema.optionalKey(ReplicaJson),
  /** Present while a disk is slow, has stalled or has failed. */
  disk: Schema.optionalKey(
    Schema.Struct({ state: Schema.Literals(["slow", "stalled", "failed"]), problem: Schema.String })
  ),
  /** Absent unless the node has a continuous backup. */
  backup: Schema.optionalKey(BackupJson),
  /** Absent unless the node serves Redis' protocol. */
  redis: Schema.optionalKey(RedisJson),
  /** Present for as long as the cluster can be rolled back. */
  upgrade: Schema.optionalKey(Schema.Struct({ rollbackTo: Schema.String, finishesAt: Schema.NullOr(Schema.Int) })),
  members: Schema.Array(MemberJson)
})
export type ClusterJson = typeof ClusterJson.Type

/** The node to admit, with the address and public key that the other members use for it. */
export const AddMemberJson = Schema.Struct({
  id: Schema.String,
  address: Schema.String,
  publicKey: Schema.String,
  learner: Schema.optionalKey(Schema.Boolean)
})

/** A member as it is after a change; `joining` is a learner that is promoted once it has caught up. */
export const MemberChangedJson = Schema.Struct({
  id: NodeId,
  address: Schema.String,
  http: Schema.NullOr(Schema.String),
  publicKey: Schema.String,
  standing: Schema.Literals(["voter", "learner", "joining"]),
  incarnation: Schema.NullOr(Incarnation)
})
export type MemberChangedJson = typeof MemberChangedJson.Type

/** The response to removing a member. */
export const RemovedJson = Schema.Struct({ id: NodeId })

/** The address of a member, as `host:port`. */
export const AddressJson = Schema.Struct({ address: Schema.String })

/** The request to transfer leadership. Without `to`, the leader chooses its successor. */
export const TransferJson = Schema.Struct({ to: Schema.optionalKey(Schema.String) })

/** The last revision whose history is dropped. */
export const CompactJson = Schema.Struct({ revision: Schema.Union([RevisionText, Revision]) })

/** The response to compacting the history. */
export const CompactedJson = Schema.Struct({ compactRevision: RevisionText })

/** The response to transferring leadership: the new leader and its term. */
export const TransferredJson = Schema.Struct({ leader: NodeId, term: TermText })

/** Encodes an entry as JSON text. It does not use the Schema, because pages contain thousands of entries. */
export const entryText = (entry: Entry, withValue = true): string => {
  const value = withValue
    ? `"${toBase64(entry.value)}"`
    : "null"
  const lease = entry.leaseId === null ? "null" : `"${entry.leaseId}"`
  return `{"key":${JSON.stringify(entry.key)},"value":${value},"createRevision":"${entry.createRevision}",` +
    `"modRevision":"${entry.modRevision}","version":${entry.version},"lease":${lease},"ttl":${entry.ttl ?? null}` +
    (entry.expiresInMs === undefined ? "}" : `,"expiresInMs":${entry.expiresInMs}}`)
}

/** Converts a decoded entry. */
export const toEntry = (json: EntryJson): Entry => entryFrom(json, json.value)

/** The same with another value. */
export const entryFrom = (json: Omit<EntryJson, "value">, value: Uint8Array): Entry => ({
  key: json.key,
  value,
  createRevision: json.createRevision,
  modRevision: json.modRevision,
  version: json.version,
  leaseId: json.lease,
  ...(json.ttl !== null && { ttl: json.ttl }),
  ...(json.expiresInMs !== undefined && { expiresInMs: json.expiresInMs })
})
