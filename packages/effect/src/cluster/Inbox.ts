/**
 * Reads unprocessed messages, and claims them. Claims live in memory, because only the owner of a shard reads it.
 *
 * The backlog names the candidates. Their records are read at the revision that it shows, so the two always agree.
 */
import { Array as Arr, Effect, Option, Semaphore } from "effect"
import type * as Envelope from "effect/cluster/Envelope"
import * as ShardId from "effect/cluster/ShardId"
import type { Feed } from "./backlog/Feed.ts"
import type { Selection, Todo } from "./backlog/TodoIndex.ts"
import { type Delivery, listSignals, readRequests } from "./Deliveries.ts"
import { orSkip } from "./Failures.ts"
import { checksumEntity, idOf } from "./Layout.ts"
import { decodeState } from "./Records.ts"
import { isUnprocessed, type RequestState, type StoredState } from "./RequestState.ts"

interface Claim {
  readonly todo: Todo
  readonly state: RequestState
  /** The `modRevision` of that state. */
  readonly revision: number
  readonly until: number
  /** The ids of the acknowledgement and the interrupt that were returned. */
  signals: ReadonlyArray<string>
}

type Address = Envelope.Encoded["address"]

interface TakeOptions {
  readonly limit?: number | undefined
  readonly addresses?: ReadonlyArray<Address> | undefined
}

/** One read of the inbox. */
interface Read {
  readonly now: number
  readonly limit: number
  readonly selection: Selection
  readonly isWanted: (state: RequestState) => boolean
  readonly taken: Array<Todo>
  readonly deliveries: Array<Delivery>
  /** A read that fails must claim nothing, so these run at its end. */
  readonly claiming: Array<() => void>
}

/** The claims by the ids of their requests, oldest first. */
type Claims = Map<string, Claim>

const claimMs = 10 * 60 * 1000
/** If candidates turn out not to fit, the next pages grow up to this size. */
const maxExtraPage = 128

const isAtOneOf = (addresses: ReadonlyArray<Address>): (state: RequestState) => boolean => {
  const names = new Set(
    addresses.map((address) =>
      JSON.stringify([ShardId.toString(address.shardId), address.entityType, address.entityId])
    )
  )
  return ({ entityId, entityType, shard }) => names.has(JSON.stringify([shard, entityType, entityId]))
}

const select = (shards: ReadonlyArray<string>, addresses: ReadonlyArray<Address> | undefined): Selection => {
  if (addresses === undefined) return shards.map((shard) => [shard, null])
  const byShard = Map.groupBy(addresses, ({ shardId }) => ShardId.toString(shardId))
  return shards.flatMap((shard) => byShard.has(shard) ? [[shard, byShard.get(shard)!.map(checksumEntity)]] : [])
}

/** Adds to a read what there is to return for its next candidates: a request unless it is claimed, and its signals. */
const readPage = Effect.fnUntraced(function*(feed: Feed, claims: Claims, read: Read, size: number) {
  const { deliveries, limit, now } = read
  const revision = feed.revision()
  const page = feed.backlog.take(read.selection, size).map((todo) => {
    read.taken.push(todo)
    return { todo, id: idOf(todo.key), modRevision: todo.modRevision }
  })
  if (page.length === 0) return 0
  const { keys } = feed.records
  const states = yield* feed.records.read(page.map(({ id }) => keys.state(id)), revision, orSkip(decodeState))
  const found = Arr.zip(page, states.values).flatMap(([{ id, modRevision, todo }, state]) => {
    if (state === null) return []
    todo.entity = checksumEntity(state)
    // It waits for an acknowledgement, which is a change.
    if (!isUnprocessed(state, Infinity)) todo.handled = modRevision
    if (!isUnprocessed(state, now) || !read.isWanted(state)) return []
    const claim = claims.get(id)
    return [{ id, modRevision, todo, state, known: claim?.state.epoch === state.epoch ? claim : undefined }]
  })
  const requests = yield* readRequests(feed.records, found.filter(({ known }) => known === undefined), revision)
  for (const { id, known, modRevision, state, todo } of found) {
    if (deliveries.length >= limit) break
    const request = requests.get(id)
    if (request !== undefined) deliveries.push(request)
    else if (known === undefined) continue
    const claim = known ?? { todo, state, revision: modRevision, until: now + claimMs, signals: [] }
    const signals = listSignals(id, state)
    const fresh = signals.filter((signal) => !claim.signals.includes(signal.id))
    const left = fresh.splice(limit - deliveries.length)
    for (const envelope of fresh) deliveries.push({ envelope, lastSentReply: Option.none() })
    read.claiming.push(() => {
      // A known claim that was released during this read stays released.
      if (todo.place === "deleted" || (known !== undefined && claims.get(id) !== known)) return
      if (known === undefined) claims.delete(id)
      claims.set(id, claim)
      claim.signals = signals.filter((signal) => !left.includes(signal)).map((signal) => signal.id)
      if (left.length === 0) todo.handled = modRevision
    })
  }
  return page.length
})

const readPages = Effect.fnUntraced(function*(feed: Feed, claims: Claims, read: Read) {
  let size = 0
  while (read.deliveries.length < read.limit) {
    while (feed.revision() < 0) yield* feed.catchUp
    feed.backlog.advance(read.now)
    size = Math.max(read.limit - read.deliveries.length, Math.min(2 * size, maxExtraPage))
    if ((yield* readPage(feed, claims, read, size)) < size) break
  }
  for (const claim of read.claiming) claim()
  return read.deliveries
})

export const makeInbox = (feed: Feed) => {
  const { backlog } = feed
  const claims: Claims = new Map()
  backlog.listeners.add({ deleted: ({ key }) => claims.delete(idOf(key)) })

  const release = (id: string): void => {
    const claim = claims.get(id)
    claims.delete(id)
    if (claim !== undefined) backlog.reset(claim.todo)
  }

  const releaseIf = (matches: (state: RequestState) => boolean): Effect.Effect<void> =>
    Effect.sync(() => {
      for (const [id, { state }] of claims) if (matches(state)) release(id)
    })

  const readOnce = (shards: ReadonlyArray<string>, now: number, { addresses, limit = Infinity }: TakeOptions) => {
    for (const [id, { until }] of claims) {
      if (until > now) break
      release(id)
    }
    const isWanted = addresses === undefined ? () => true : isAtOneOf(addresses)
    const selection = select(shards, addresses)
    const read: Read = { now, limit, selection, isWanted, taken: [], deliveries: [], claiming: [] }
    const giveBack = Effect.sync(() => read.taken.forEach((todo) => backlog.giveBack(todo)))
    return Effect.ensuring(readPages(feed, claims, read), giveBack)
  }

  const oneAtATime = Semaphore.makeUnsafe(1).withPermits(1)

  return {
    take: (shards: ReadonlyArray<string>, now: number, options: TakeOptions = {}) => {
      const attempt = Effect.flatMap(feed.catchUp, () => readOnce(shards, now, options))
      return oneAtATime(Effect.catchTag(attempt, "Compacted", () => attempt))
    },
    /** The state of a claimed request, unless it is known to have changed. */
    findState: (id: string): StoredState | undefined => {
      const claim = claims.get(id)
      return claim?.revision === claim?.todo.modRevision ? claim : undefined
    },
    releaseRequests: (ids: ReadonlyArray<string>) => Effect.sync(() => ids.forEach(release)),
    releaseAddresses: (addresses: ReadonlyArray<Address>) => releaseIf(isAtOneOf(addresses)),
    releaseShards: (shards: ReadonlyArray<string>) => {
      const names = new Set(shards)
      return releaseIf(({ shard }) => names.has(shard))
    }
  }
}

export type Inbox = ReturnType<typeof makeInbox>
