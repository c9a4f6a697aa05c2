/**
 * Reads unprocessed messages, and claims them. Claims live in memory, because only the owner of a shard reads it.
 */
import { type Entry, maxTxnOperations, Op } from "@distkv/core"
import { Array as Arr, Effect, Option, Semaphore, Stream } from "effect"
import type * as Envelope from "effect/cluster/Envelope"
import type * as Reply from "effect/cluster/Reply"
import * as ShardId from "effect/cluster/ShardId"
import { sortable } from "../internal/Keys.ts"
import { orSkip } from "./Failures.ts"
import { idOf } from "./Layout.ts"
import { decodeReply, decodeRequest, decodeState, type Records } from "./Records.ts"
import { isUnprocessed, type RequestState } from "./RequestState.ts"

interface Delivery {
  readonly envelope: Envelope.Encoded
  readonly lastSentReply: Option.Option<Reply.Encoded>
}

interface Claim {
  readonly state: RequestState
  readonly until: number
  /** The ids of the acknowledgement and the interrupt that were returned. */
  signals: ReadonlyArray<string>
  /** The revision of the index entry up to which everything was returned. */
  revision: number
}

type Address = Envelope.Encoded["address"]

const claimMs = 10 * 60 * 1000
/** A txn looks at up to 10,000 entries in its 128 lists. A shard with more due requests is read separately. */
const entriesPerList = 64

/** A test for requests to one of the addresses. */
export const isAtOneOf = (addresses: ReadonlyArray<Address>): (state: RequestState) => boolean => {
  const names = new Set(
    addresses.map((address) =>
      JSON.stringify([ShardId.toString(address.shardId), address.entityType, address.entityId])
    )
  )
  return ({ entityId, entityType, shard }) => names.has(JSON.stringify([shard, entityType, entityId]))
}

/** The index entries of the due requests, in the order in which they were saved. */
const listDue = Effect.fnUntraced(function*({ keys, kv, note }: Records, shards: Iterable<string>, now: number) {
  const ranges = Array.from(shards, keys.todo).map((from) => ({ from, to: from + sortable(Math.floor(now) + 1) }))
  const results = yield* Effect.forEach(
    Arr.chunksOf(ranges, maxTxnOperations),
    (part) => Effect.map(kv.txn({ then: part.map((range) => Op.list({ ...range, limit: entriesPerList })) }), note),
    { concurrency: 8 }
  )
  const lists = yield* Effect.forEach(
    results.flatMap(({ responses }) => responses),
    ({ entries, more }, i) => more ? Stream.runCollect(kv.entries(ranges[i])) : Effect.succeed(entries),
    { concurrency: 8 }
  )
  const due: Array<Entry> = lists.flat().filter(({ key }) => /\/-?\d+$/.test(key))
  for (const entry of due) note({ revision: entry.modRevision })
  return due.sort((a, b) => a.createRevision - b.createRevision || Number(BigInt(idOf(a.key)) - BigInt(idOf(b.key))))
})

const signalsOf = (requestId: string, { ack, entityId, entityType, interrupt, shard }: RequestState) => {
  const address = { shardId: ShardId.fromStringEncoded(shard), entityType, entityId }
  const signals: Array<Envelope.AckChunkEncoded | Envelope.InterruptEncoded> = []
  if (ack !== null) signals.push({ _tag: "AckChunk", requestId, address, ...ack })
  if (interrupt !== null) signals.push({ _tag: "Interrupt", requestId, address, id: interrupt })
  return signals
}

/** Reads requests and their last replies, at the revision at which their states were read. */
const readRequests = Effect.fnUntraced(function*(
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

export const makeInbox = (records: Records) => {
  const claims = new Map<string, Claim>()

  const release = (when: (state: RequestState, id: string, until: number) => boolean): Effect.Effect<void> =>
    Effect.sync(() => {
      for (const [id, { state, until }] of claims) if (when(state, id, until)) claims.delete(id)
    })

  /** What there is to return for these index entries: the request unless it is claimed, and its signals. */
  const readPage = Effect.fnUntraced(function*(page: ReadonlyArray<Entry>, fits: (state: RequestState) => boolean) {
    const stateKeys = page.map(({ key }) => records.keys.state(idOf(key)))
    const { revision, values } = yield* records.read(stateKeys, "stale", orSkip(decodeState))
    const found = Arr.zip(page, values).flatMap(([{ key, modRevision }, state]) => {
      if (state === null || !fits(state)) return []
      const id = idOf(key)
      const claim = claims.get(id)
      return [{ id, state, modRevision, claim: claim?.state.epoch === state.epoch ? claim : undefined }]
    })
    const requests = yield* readRequests(records, found.filter(({ claim }) => claim === undefined), revision)
    return found.map((one) => ({ ...one, request: requests.get(one.id) }))
  })

  const take = Effect.fnUntraced(function*(
    shardIds: ReadonlyArray<string>,
    now: number,
    options?: { readonly limit?: number | undefined; readonly addresses?: ReadonlyArray<Address> | undefined }
  ) {
    const { addresses, limit = Infinity } = options ?? {}
    const isWanted = addresses === undefined ? () => true : isAtOneOf(addresses)
    const shards = new Set(shardIds)
    const due = yield* listDue(records, shards, now)
    const dueIds = new Set(due.map(({ key }) => idOf(key)))
    yield* release(({ shard }, id, until) => until <= now || (shards.has(shard) && !dueIds.has(id)))
    const changed = due.filter(({ key, modRevision }) => claims.get(idOf(key))?.revision !== modRevision)
    const deliveries: Array<Delivery> = []
    // A read that fails must claim nothing, so the claims are made at the end.
    const claiming: Array<() => void> = []
    for (const page of Arr.chunksOf(changed, maxTxnOperations)) {
      if (deliveries.length >= limit) break
      const found = yield* readPage(page, (state) => isUnprocessed(state, now) && isWanted(state))
      for (const { claim: known, id, modRevision, request, state } of found) {
        if (deliveries.length >= limit) break
        if (request !== undefined) deliveries.push(request)
        else if (known === undefined) continue
        const claim = known ?? { state, until: now + claimMs, signals: [], revision: 0 }
        const signals = signalsOf(id, state)
        const fresh = signals.filter((signal) => !claim.signals.includes(signal.id))
        const left = fresh.splice(limit - deliveries.length)
        for (const envelope of fresh) deliveries.push({ envelope, lastSentReply: Option.none() })
        claiming.push(() => {
          claim.signals = signals.filter((signal) => !left.includes(signal)).map((signal) => signal.id)
          if (left.length === 0) claim.revision = modRevision
          // A known claim that was released during this read stays released.
          if (known === undefined) claims.set(id, claim)
        })
      }
    }
    for (const claim of claiming) claim()
    return deliveries
  }, Semaphore.makeUnsafe(1).withPermits(1))

  return { take, release }
}
