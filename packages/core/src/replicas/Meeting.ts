/** The request and the reply of a meeting, as JSON. Fields that a later version adds are ignored. */
import { Option, Schema } from "effect"
import { Address, Ballot, ClusterId, HttpAddress, Incarnation, NodeId, Pledge } from "../domain/Identity.ts"
import { Membership, Standing } from "../domain/Membership.ts"
import { DiskKind } from "../domain/PeerMessage.ts"
import { LogId } from "../domain/Position.ts"
import { Predecessor } from "../raft/membership/TombstoneNotes.ts"

/** What a replica says of itself, in each request and reply. */
export const Presence = Schema.Struct({
  id: NodeId,
  incarnation: Incarnation,
  /** Differs between processes, even if they run on copies of one directory. */
  run: Schema.Int,
  /** Null until it has found its own address. */
  address: Schema.NullOr(Address),
  http: Schema.NullOr(HttpAddress),
  features: Schema.Int,
  /** The level of its program (`Features.ts`). */
  level: Schema.Int,
  /** Null while it is empty. */
  clusterId: Schema.NullOr(ClusterId),
  hasLeader: Schema.Boolean,
  /** The number of voters with which it would found a cluster; null if it founds none. */
  expect: Schema.NullOr(Schema.Int),
  /** Its commit index. */
  commit: Schema.Int,
  /** True if it needs no other vote to lead. */
  isSoleVoter: Schema.Boolean,
  /** Absent if it has none. */
  zone: Schema.optionalKey(Schema.String),
  /** Present if it runs with `voter: false`, and has no vote. */
  voter: Schema.optionalKey(Schema.Literal(false)),
  disk: Schema.optionalKey(DiskKind),
  /** The clusters that its own was recovered from. */
  predecessors: Schema.Array(Predecessor),
  /** The end of its log, and the voters as of there. */
  log: Schema.Struct({ last: LogId, voters: Schema.Array(NodeId) })
})
export type Presence = typeof Presence.Type

export const Question = Schema.TaggedUnion({
  /** Asks only for the reply. */
  Greet: {},
  /** Asks for the promise to take part in no earlier ballot. */
  Prepare: { ballot: Ballot },
  /** Proposes the first membership of the cluster. */
  Accept: { ballot: Ballot, membership: Membership },
  /** All have accepted this membership. */
  Founded: { membership: Membership }
})
export type Question = typeof Question.Type

const Request = Schema.Struct({ from: Presence, question: Question })
export type Request = typeof Request.Type

const Reply = Schema.Struct({
  from: Presence,
  /** The asker's standing in the membership of the replica that answers; null if it is no member there. */
  standing: Schema.NullOr(Standing),
  /** The durable pledge of an empty replica that may found; otherwise null. */
  pledge: Schema.NullOr(Pledge),
  /** The first membership of the cluster, as long as the log has nothing else. */
  founding: Schema.NullOr(Membership)
})
export type Reply = typeof Reply.Type

interface Text<A> {
  readonly encode: (value: A) => string
  /** Null for a text that is not such a value. */
  readonly decode: (text: string) => A | null
}

const textFor = <A, Encoded>(schema: Schema.Codec<A, Encoded>): Text<A> => {
  const codec = Schema.fromJsonString(schema)
  const decode = Schema.decodeUnknownOption(codec)
  return { encode: Schema.encodeSync(codec), decode: (text) => Option.getOrNull(decode(text)) }
}

export const requestText: Text<Request> = textFor(Request)
export const replyText: Text<Reply> = textFor(Reply)
