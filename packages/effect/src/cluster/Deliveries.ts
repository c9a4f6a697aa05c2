/** Reads the messages that a handler gets. */
import { Array as Arr, Effect, Option } from "effect"
import type * as Envelope from "effect/cluster/Envelope"
import type * as Reply from "effect/cluster/Reply"
import * as ShardId from "effect/cluster/ShardId"
import { orSkip } from "./Failures.ts"
import { decodeReply, decodeRequest, decodeState, type Records } from "./Records.ts"
import { isUnprocessed, type RequestState } from "./RequestState.ts"

export interface Delivery {
  readonly envelope: Envelope.Encoded
  readonly lastSentReply: Option.Option<Reply.Encoded>
}

/** The acknowledgement and the interrupt of a request. */
export const listSignals = (requestId: string, { ack, entityId, entityType, interrupt, shard }: RequestState) => {
  const address = { shardId: ShardId.fromStringEncoded(shard), entityType, entityId }
  const signals: Array<Envelope.AckChunkEncoded | Envelope.InterruptEncoded> = []
  if (ack !== null) signals.push({ _tag: "AckChunk", requestId, address, ...ack })
  if (interrupt !== null) signals.push({ _tag: "Interrupt", requestId, address, id: interrupt })
  return signals
}

/** Reads requests and their last replies, at the revision at which their states were read. */
export const readRequests = Effect.fnUntraced(function*(
  { keys, read }: Records,
  wanted: ReadonlyArray<{ readonly id: string; readonly state: RequestState }>,
  revision: number
) {
  const requests = yield* read(wanted.map(({ id }) => keys.request(id)), revision, orSkip(decodeRequest))
  const lastKeys = wanted.flatMap(({ id, state }) => state.next > state.first ? [keys.reply(id, state.next - 1)] : [])
  const replies = yield* read(lastKeys, revision, orSkip(decodeReply))
  const last = new Map(replies.values.map((reply) => [reply?.requestId, reply]))
  const deliveries = new Map<string, Delivery>()
  for (const envelope of requests.values) {
    if (envelope === null) continue
    deliveries.set(envelope.requestId, { envelope, lastSentReply: Option.fromNullishOr(last.get(envelope.requestId)) })
  }
  return deliveries
})

/** The unprocessed requests among `ids`, claimed or not. */
export const unprocessedById = Effect.fnUntraced(function*(records: Records, ids: ReadonlyArray<string>, now: number) {
  const { revision, values } = yield* records.read(ids.map(records.keys.state), "linearizable", orSkip(decodeState))
  const wanted = Arr.zip(ids, values).flatMap(([id, state]) =>
    state && isUnprocessed(state, now) ? [{ id, state }] : []
  )
  return [...(yield* readRequests(records, wanted, revision)).values()]
})
