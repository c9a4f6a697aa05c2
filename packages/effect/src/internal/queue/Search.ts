/** Finding the elements of a queue that can be taken. */
import { type Entry, Op, type ServiceError, type TxnListResponse } from "@distkv/core"
import { Clock, Effect, Option, Stream } from "effect"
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
  /** The number of claims of all processes. */
  readonly claimed: number
}

const pageSize = 1000

/** The entries of a first page and of those after it, which are read only if needed. */
const pagesFrom = (
  { kv }: StoredQueue,
  first: TxnListResponse,
  range: { readonly prefix: string; readonly atRevision: number }
): Stream.Stream<Entry, ServiceError> => {
  const next = ({ entries, more }: TxnListResponse): Option.Option<Effect.Effect<TxnListResponse, ServiceError>> =>
    more ? Option.some(kv.list({ ...range, after: entries.at(-1)?.key, limit: pageSize })) : Option.none()
  const start: Effect.Effect<TxnListResponse, ServiceError> = Effect.succeed(first)
  return Stream.paginate(start, (read) => Effect.map(read, (page) => [page.entries, next(page)] as const))
}

/**
 * Finds up to `wanted` elements at one revision. Claimed elements are still ready and must be passed over, so it takes
 * one round if `claimedBefore` is about right.
 */
export const search = Effect.fnUntraced(function*(
  queue: StoredQueue,
  wanted: number,
  claimedBefore: number
): Effect.fn.Return<Found, ServiceError> {
  const limit = Math.min(pageSize, 2 * claimedBefore + wanted + 8)
  const { responses: [claims, readies], revision: atRevision } = yield* queue.kv.txn({
    then: [Op.list({ prefix: queue.claim, limit: pageSize }), Op.list({ prefix: queue.ready, limit })]
  })
  const allClaims = yield* Stream.runCollect(pagesFrom(queue, claims, { prefix: queue.claim, atRevision }))
  const claimed = new Set(allClaims.map(({ key }) => idIn(key)))
  const now = yield* Clock.currentTimeMillis
  const candidates: Array<Candidate> = []
  let nextAt = Infinity
  yield* pagesFrom(queue, readies, { prefix: queue.ready, atRevision }).pipe(
    Stream.filter(({ key }) => !claimed.has(idIn(key))),
    Stream.runForEachWhile((entry) =>
      Effect.sync(() => {
        const ready = readyOf(queue, entry)
        if (ready === null) return true
        if (ready.visibleAt > now) nextAt = ready.visibleAt
        else candidates.push({ ...ready, revision: entry.modRevision })
        return nextAt === Infinity && candidates.length < wanted
      })
    )
  )
  return { candidates, nextAt, claimed: claimed.size }
})
