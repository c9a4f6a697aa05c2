/**
 * Finds the elements of a queue that can be taken. Claimed elements are still ready, and must be passed over.
 *
 * In a quiet queue, each search lists the claims and begins at the oldest element. With many claims or takers, it
 * begins where the last one stopped, and goes back only to an element that the watches report as new or free.
 */
import { Array as Arr, Effect } from "effect"
import type { ServiceError } from "../../DistKvError.ts"
import { maxTxnOperations } from "../../domain/Command.ts"
import type { Entry } from "../../domain/Entry.ts"
import { idIn, type Ready, readyOf } from "../../formats/JobRecord.ts"
import { Op, type TxnListOptions, type TxnListResponse } from "../../Txn.ts"
import { type StoredQueue, wallTime } from "../Layout.ts"

export interface Candidate extends Ready {
  /** The `modRevision` of its `ready` entry. */
  readonly revision: number
}

/** An element fails after so many losses in a row: one among others, and two while it ran alone. */
export const maxLosses = 3

export const isSuspect = ({ losses = 0 }: Ready): boolean => losses > 0 && losses < maxLosses

/** For an element without a claim. Its first loss may be the fault of any other job, so that attempt is given back. */
const toCandidate = (ready: Ready, revision: number): Candidate => {
  const { attempts, claimed, excused = 0, losses = 0, sole } = ready
  if (claimed !== true) return { ...ready, revision }
  const lost = { ...ready, revision, claimed: undefined, sole: undefined, losses: losses + 1 }
  return losses > 0 || sole === true ? lost : { ...lost, attempts: attempts - 1, excused: excused + 1 }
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
  /** The suspects among them, which are not claimed but wait for their turn. Without it, they are candidates. */
  readonly suspects: Map<string, Candidate> | undefined
  /** The ids of the claims that have ended since the last search began. */
  readonly ended: Set<string>
  /** The first key that may have been added since then. */
  firstAdded: string | null
  /** The number of claims that the next search will probably pass over. */
  expected: number
  /** The searches in a row that found few claims and few candidates. */
  quietSearches: number
}

const fewClaims = 128
const fewCandidates = 4
const searchesUntilQuiet = 16
const pageSize = 1000

export const makePosition = ({ ready }: StoredQueue, suspects?: Map<string, Candidate>): Position => ({
  suspects,
  from: ready,
  passed: new Map(),
  ended: new Set(),
  firstAdded: null,
  expected: 0,
  quietSearches: Infinity
})

/** A `ready` key without its id. These end with digits, so they sort in JavaScript as in the store. */
const cutId = (key: string): string => key.slice(0, key.lastIndexOf("/") + 1)

/** Makes the next search begin at this `ready` key, or before it. */
export const noteAdded = (position: Position, key: string): void => {
  if (position.firstAdded === null || key < position.firstAdded) position.firstAdded = cutId(key)
}

export const noteEnded = (queue: StoredQueue, position: Position, claimKey: string): void => {
  if (position.ended.size < position.passed.size + pageSize) position.ended.add(idIn(claimKey))
  else noteAdded(position, queue.ready)
}

/** The element is settled, or waits for a retry under another key. */
export const noteRemoved = ({ passed }: Position, key: string): void => {
  if (passed.get(idIn(key)) === key) passed.delete(idIn(key))
}

const findPresent = ({ kv }: StoredQueue, keys: ReadonlyArray<string>, atRevision?: number) =>
  Effect.map(
    Effect.forEach(Arr.chunksOf(keys, maxTxnOperations), (some) => kv.getMany(some, { atRevision })),
    (parts) => parts.flatMap(({ entries }) => entries.flatMap((entry) => entry?.key ?? []))
  )

/** Goes back to the first element that is new, or that is still ready although its claim has ended. */
const rewind = Effect.fnUntraced(function*(queue: StoredQueue, position: Position) {
  const { ended, firstAdded, passed } = position
  if (firstAdded !== null && firstAdded < position.from) position.from = firstAdded
  position.firstAdded = null
  if (position.from === queue.ready) passed.clear()
  const freed = [...ended].flatMap((id) => passed.get(id) ?? [])
  for (const id of ended) passed.delete(id)
  ended.clear()
  if (freed.length === 0) return
  for (const key of yield* findPresent(queue, freed)) if (key < position.from) position.from = cutId(key)
})

/** Each claim rewrites the `ready` entry, so a first version is free. */
const findClaims = (queue: StoredQueue, page: ReadonlyArray<Entry>, atRevision: number) =>
  findPresent(queue, page.filter(({ version }) => version > 1).map(({ key }) => queue.claim + idIn(key)), atRevision)

/** The first page, and the keys of all claims if they were listed. */
const readFirstPage = Effect.fnUntraced(function*(queue: StoredQueue, range: TxnListOptions) {
  if (range.from !== queue.ready) {
    const page = yield* queue.kv.list({ ...range, atRevision: undefined })
    return { page, claims: null, atRevision: page.revision }
  }
  const { responses: [{ entries, more }, page], revision } = yield* queue.kv.txn({
    then: [Op.list({ prefix: queue.claim, limit: fewClaims }), Op.list(range)]
  })
  return { page, claims: more ? null : entries.map(({ key }) => key), atRevision: revision }
})

/** Finds up to `wanted` elements at one revision. */
export const search = Effect.fnUntraced(function*(
  queue: StoredQueue,
  position: Position,
  wanted: number
): Effect.fn.Return<Found, ServiceError> {
  yield* rewind(queue, position)
  const range = { from: position.from, to: `${queue.ready.slice(0, -1)}0` }
  const first = yield* readFirstPage(queue, { ...range, limit: Math.min(pageSize, position.expected + wanted + 8) })
  const { atRevision, claims } = first
  const now = yield* wallTime
  const candidates: Array<Candidate> = []
  let nextAt = Infinity
  const isDone = () => nextAt < Infinity || candidates.length >= wanted
  for (let page: TxnListResponse = first.page; true;) {
    const claimed = new Set((claims ?? (yield* findClaims(queue, page.entries, atRevision))).map(idIn))
    for (const entry of page.entries) {
      if (isDone()) break
      const isClaimed = claimed.has(idIn(entry.key))
      const ready = isClaimed ? null : readyOf(queue, entry)
      if (!isClaimed && ready === null) continue
      if (candidates.length === 0) position.from = cutId(entry.key)
      if (ready === null) position.passed.set(idIn(entry.key), entry.key)
      else if (ready.visibleAt > now) nextAt = ready.visibleAt
      else {
        const found = toCandidate(ready, entry.modRevision)
        if (position.suspects !== undefined && isSuspect(found)) {
          position.suspects.set(found.id, found)
          position.passed.set(found.id, entry.key)
        } else candidates.push(found)
      }
    }
    if (isDone() || !page.more) break
    const limit = Math.min(pageSize, 4 * page.entries.length)
    page = yield* queue.kv.list({ ...range, atRevision, after: page.entries.at(-1)?.key, limit })
  }
  const isBusy = position.passed.size > fewClaims || candidates.length > fewCandidates
  position.quietSearches = isBusy ? 0 : position.quietSearches + 1
  const isQuiet = position.quietSearches >= searchesUntilQuiet
  if (isQuiet) position.from = queue.ready
  position.expected = candidates.length + (isQuiet ? position.passed.size : 0)
  return { candidates, nextAt }
}, (effect, queue, position) => Effect.tapError(effect, () => Effect.sync(() => noteAdded(position, queue.ready))))
