/**
 * Finds the elements of a queue that can be taken. Claimed elements are still ready, and must be passed over.
 *
 * With few claims, each search lists them and begins at the oldest element. With many, it begins where the last one
 * stopped, and goes back only to an element that the watches report as new or free.
 */
import { type Entry, maxTxnOperations, Op, type ServiceError } from "@distkv/core"
import { Array as Arr, Clock, Effect } from "effect"
import { idIn, type Ready, readyOf, type StoredQueue } from "./Layout.ts"

export interface Candidate extends Ready {
  /** The `modRevision` of its `ready` entry. */
  readonly revision: number
}

export interface Found {
  /** Oldest first. */
  readonly candidates: ReadonlyArray<Candidate>
  /** If there are too few: when the next element becomes visible. Otherwise, or if none will, `Infinity`. */
  readonly nextAt: number
}

/** The state of the searches in one queue. */
export interface Position {
  /** Each `ready` entry before this key is claimed, unless the fields below say otherwise. */
  from: string
  /** The keys of those entries, by the ids of their elements. */
  readonly passed: Map<string, string>
  /** The ids of the claims that have ended since the last search began. */
  readonly ended: Set<string>
  /** The first key that may have been added since then. */
  firstAdded: string | null
  /** The number of claims that the next search will probably pass over. */
  expected: number
}

const fewClaims = 128
const pageSize = 1000

export const makePosition = ({ ready }: StoredQueue): Position => ({
  from: ready,
  passed: new Map(),
  ended: new Set(),
  firstAdded: null,
  expected: 0
})

/** The order of the store, which is that of UTF-8. */
const isBefore = (a: string, b: string): boolean => Buffer.compare(Buffer.from(a), Buffer.from(b)) < 0

/** Makes the next search begin at this `ready` key, or before it. */
export const noteAdded = (position: Position, key: string): void => {
  if (position.firstAdded === null || isBefore(key, position.firstAdded)) position.firstAdded = key
}

export const noteEnded = (queue: StoredQueue, position: Position, claimKey: string): void => {
  if (position.ended.size < position.passed.size + pageSize) position.ended.add(idIn(claimKey))
  else noteAdded(position, queue.ready)
}

const findPresent = ({ kv }: StoredQueue, keys: ReadonlyArray<string>, atRevision?: number) =>
  Effect.map(
    Effect.forEach(Arr.chunksOf(keys, maxTxnOperations), (some) => kv.getMany(some, { atRevision })),
    (parts) => parts.flatMap(({ entries }) => entries.flatMap((entry) => entry?.key ?? []))
  )

/** Goes back to the first element that is new, or that is still ready although its claim has ended. */
const rewind = Effect.fnUntraced(function*(queue: StoredQueue, position: Position) {
  const { ended, firstAdded, passed } = position
  if (firstAdded !== null && isBefore(firstAdded, position.from)) position.from = firstAdded
  position.firstAdded = null
  if (position.from === queue.ready) passed.clear()
  const suspects = [...ended].flatMap((id) => passed.get(id) ?? [])
  for (const id of ended) passed.delete(id)
  ended.clear()
  if (suspects.length === 0) return
  for (const key of yield* findPresent(queue, suspects)) if (isBefore(key, position.from)) position.from = key
})

/** Each claim rewrites the `ready` entry, so a first version is free. */
const findClaims = (queue: StoredQueue, page: ReadonlyArray<Entry>, atRevision: number) =>
  findPresent(queue, page.filter(({ version }) => version > 1).map(({ key }) => queue.claim + idIn(key)), atRevision)

/** Finds up to `wanted` elements at one revision. */
export const search = Effect.fnUntraced(function*(
  queue: StoredQueue,
  position: Position,
  wanted: number
): Effect.fn.Return<Found, ServiceError> {
  yield* rewind(queue, position)
  const range = { from: position.from, to: `${queue.ready.slice(0, -1)}0` }
  const limit = Math.min(pageSize, position.expected + wanted + 8)
  const { responses: [claims, firstPage], revision: atRevision } = yield* queue.kv.txn({
    then: [Op.list({ prefix: queue.claim, limit: fewClaims }), Op.list({ ...range, limit })]
  })
  const now = yield* Clock.currentTimeMillis
  const candidates: Array<Candidate> = []
  let nextAt = Infinity
  const isDone = () => nextAt < Infinity || candidates.length >= wanted
  for (let page = firstPage; true;) {
    const claimKeys = claims.more
      ? yield* findClaims(queue, page.entries, atRevision)
      : claims.entries.map(({ key }) => key)
    const claimed = new Set(claimKeys.map(idIn))
    for (const entry of page.entries) {
      if (isDone()) break
      if (claims.more && candidates.length === 0) position.from = entry.key
      const id = idIn(entry.key)
      if (claims.more && claimed.has(id)) position.passed.set(id, entry.key)
      const ready = claimed.has(id) ? null : readyOf(queue, entry)
      if (ready !== null && ready.visibleAt > now) nextAt = ready.visibleAt
      else if (ready !== null) candidates.push({ ...ready, revision: entry.modRevision })
    }
    if (isDone() || !page.more) break
    page = yield* queue.kv.list({ ...range, atRevision, after: page.entries.at(-1)?.key, limit: pageSize })
  }
  if (!claims.more) position.from = queue.ready
  position.expected = candidates.length + (claims.more ? 0 : claims.entries.length)
  return { candidates, nextAt }
}, (effect, queue, position) => Effect.tapError(effect, () => Effect.sync(() => noteAdded(position, queue.ready))))
