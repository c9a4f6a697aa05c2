/** The state of a request, and its transitions. Its size does not grow with the length of a stream. */
import { Schema } from "effect"
import type * as Envelope from "effect/cluster/Envelope"
import type * as Reply from "effect/cluster/Reply"
import * as ShardId from "effect/cluster/ShardId"
import * as Snowflake from "effect/cluster/Snowflake"
import { ClusterRefused } from "./Failures.ts"

export const RequestState = Schema.Struct({
  shard: Schema.String,
  entityType: Schema.String,
  entityId: Schema.String,
  /** The primary key, as a segment of a key. */
  primary: Schema.NullOr(Schema.String),
  due: Schema.Int,
  /** The stored replies have the indexes from `first` to before `next`. No index is used twice. */
  first: Schema.Int,
  next: Schema.Int,
  /** The ids of the last chunks, which wait for an acknowledgement. */
  waiting: Schema.Array(Schema.String),
  lastChunk: Schema.NullOr(Schema.Struct({ id: Schema.String, sequence: Schema.Int })),
  /** The final reply, once the request is done. */
  done: Schema.NullOr(Schema.Struct({ id: Schema.String, at: Schema.Int })),
  /** The latest acknowledgement and the id of the latest interrupt, for the handler. */
  ack: Schema.NullOr(Schema.Struct({ id: Schema.String, replyId: Schema.String })),
  interrupt: Schema.NullOr(Schema.String),
  /** Counts how often the replies were cleared. A claim holds for one epoch. */
  epoch: Schema.Int
})
export type RequestState = typeof RequestState.Type

/** A state, with the `modRevision` of its entry. */
export interface StoredState {
  readonly state: RequestState
  readonly revision: number
}

/** A change of one request. */
export interface Step {
  readonly id: string
  /** Pure. Null stands for a request that does not exist. Returning the same state changes nothing. */
  readonly apply: (state: RequestState | null) => RequestState | null | ClusterRefused
  /** Stored if the state changes. */
  readonly request?: Envelope.PartialRequestEncoded
  readonly reply?: Reply.Encoded
}

export const conflict = (message: string): ClusterRefused => new ClusterRefused({ reason: "Conflict", message })

export const initialState = (
  { address: { entityId, entityType, shardId } }: Envelope.PartialRequestEncoded,
  primary: string | null,
  deliverAt: number | null
): RequestState => ({
  shard: ShardId.toString(shardId),
  entityType,
  entityId,
  primary,
  due: Math.ceil(deliverAt ?? 0),
  first: 0,
  next: 0,
  waiting: [],
  lastChunk: null,
  done: null,
  ack: null,
  interrupt: null,
  epoch: 0
})

export const create = (request: Envelope.PartialRequestEncoded, initial: RequestState): Step => ({
  id: request.requestId,
  request,
  apply: (state) => state === null ? initial : conflict(`request ${request.requestId} exists already`)
})

/** A step that does nothing if the request was deleted. */
const update = (id: string, apply: (state: RequestState) => ReturnType<Step["apply"]>): Step => ({
  id,
  apply: (state) => state && apply(state)
})

export const answer = (reply: Reply.Encoded): Step => ({
  reply,
  ...update(reply.requestId, (state) => {
    const { id, requestId } = reply
    const last = state.lastChunk
    if (id === state.done?.id || id === last?.id) return state
    if (reply._tag === "Chunk" && last !== null && reply.sequence < last.sequence) return state
    if (state.done !== null) return conflict(`request ${requestId} has a final reply already`)
    const next = state.next + 1
    if (reply._tag === "WithExit") {
      const at = Snowflake.timestamp(Snowflake.Snowflake(id))
      return { ...state, next, done: { id, at }, ack: null, interrupt: null }
    }
    return reply.sequence === last?.sequence
      ? conflict(`request ${requestId} has chunk ${reply.sequence} already`)
      : { ...state, next, waiting: [...state.waiting, id], lastChunk: { id, sequence: reply.sequence } }
  })
})

/** Acknowledges a chunk and those before it. */
export const acknowledge = ({ id, replyId, requestId }: Envelope.AckChunkEncoded): Step =>
  update(requestId, (state) => {
    const index = state.waiting.indexOf(replyId)
    return index < 0 ? state : { ...state, waiting: state.waiting.slice(index + 1), ack: { id, replyId } }
  })

export const interrupt = ({ id, requestId }: Pick<Envelope.InterruptEncoded, "id" | "requestId">): Step =>
  update(requestId, (state) => state.interrupt === id ? state : { ...state, interrupt: id })

export const lastReplyId = ({ done, lastChunk }: RequestState): string | undefined => (done ?? lastChunk)?.id

/** Makes a request unprocessed again. An interrupt that came after the `expected` reply is meant for the next run. */
export const clearReplies = (id: string, expected: string | undefined): Step =>
  update(id, (state) =>
    expected !== undefined && expected !== lastReplyId(state) ? state : {
      ...state,
      first: state.next,
      waiting: [],
      lastChunk: null,
      done: null,
      ack: null,
      interrupt: expected === undefined ? null : state.interrupt,
      epoch: state.epoch + 1
    })

export const remove = (id: string, when: (state: RequestState) => boolean): Step =>
  update(id, (state) => when(state) ? null : state)

/** The index of the first reply that the caller has not acknowledged. */
export const firstUnacknowledged = ({ done, first, next, waiting }: RequestState): number =>
  Math.max(first, next - waiting.length - (done === null ? 0 : 1))

/** A caller that has sent an interrupt acknowledges no more chunks, so its request does not wait for that. */
export const isUnprocessed = (state: RequestState, now: number): boolean =>
  state.done === null && state.due <= now && (state.waiting.length === 0 || state.interrupt !== null)
