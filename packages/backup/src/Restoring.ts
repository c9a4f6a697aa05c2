/** Finds a moment in the chain, and restores or checks it, for commands that run no node. */
import type { SnapshotHeader, StateStore } from "@distkv/core"
import { Clock, DateTime, Effect, type Scope, Stream } from "effect"
import { type Chain, type ChainError, recordKey } from "./chain/Chain.ts"
import { readParts } from "./chain/Parts.ts"
import { firstKept } from "./chain/Pruning.ts"
import { type Base, ChainUnusable, headAfter, type Link, type Mark } from "./chain/Record.ts"
import { findAmbiguity, findFirstRecord } from "./chain/Setbacks.ts"
import { readWallClock } from "./Marks.ts"
import { readRecords, replay, type ReplayError, type Span } from "./Replay.ts"
import { streamSnapshot } from "./SnapshotUpload.ts"

/** A time in milliseconds since 1970, a revision, or neither for the latest state. */
export interface Moment {
  readonly at?: number | undefined
  readonly revision?: number | undefined
}

const timeText = (at: number): string => DateTime.formatIso(DateTime.makeUnsafe(at))

export const withData = (
  chain: Chain,
  tail: Link | null
): Effect.Effect<Link & { readonly floor: Base }, ChainUnusable> =>
  tail?.floor == null
    ? new ChainUnusable({ message: `${chain.bucket.url} holds no backup: check the URL and its prefix` })
    : Effect.succeed({ ...tail, floor: tail.floor })

/** The time of the latest state that can be restored. */
export const findLatestTime = ({ last, lastAt = 0, moment }: Link): number =>
  last.index > moment.index ? Math.max(moment.at, lastAt) : moment.at

export const spanOfAll = (tail: Link, base: Base): Span => ({
  base,
  lastRecord: tail.number,
  index: tail.last.index,
  revision: Infinity
})

/** Also returns the time of the state, if that is known. */
const findSpan = Effect.fnUntraced(function*(
  chain: Chain,
  { at, revision }: Moment
): Effect.fn.Return<Span & { readonly at: number | null }, ChainError> {
  if (at === undefined && revision === undefined) {
    const tail = yield* withData(chain, yield* chain.readTail)
    return { ...spanOfAll(tail, tail.base ?? tail.floor), at: findLatestTime(tail) }
  }
  // Damage after the moment does not matter.
  const last = yield* chain.findLast()
  const tail = yield* withData(chain, last === 0 ? null : yield* chain.findSound(last, 1))
  const setback = at === undefined ? undefined : findAmbiguity(tail, at, readWallClock(yield* Clock.Clock))
  if (setback !== undefined) {
    const message =
      `${chain.bucket.url} has that time twice, because a clock went back from ${timeText(setback.from)} ` +
      `to ${timeText(setback.to)} after revision ${setback.revision}: use --at-revision, or a time outside of these`
    return yield* new ChainUnusable({ message })
  }
  const first = at === undefined ? 0 : findFirstRecord(tail, at)
  const isReached = (mark: Mark): boolean => at === undefined ? mark.revision <= revision! : mark.at <= at
  const link = yield* chain.search(
    tail.floor.record,
    tail.number,
    ({ moment, number }) => number < first || isReached(moment)
  )
  if (link?.base == null) {
    const { moment } = (yield* chain.read(tail.floor.record)).link
    const message = `${chain.bucket.url} does not reach back that far: the oldest moment that it keeps is ` +
      `${timeText(moment.at)}, at revision ${moment.revision}`
    return yield* new ChainUnusable({ message })
  }
  const { base, moment, number } = link
  if (at === undefined) return { base, lastRecord: last, index: Infinity, revision: revision!, at: null }
  const later = number === last ? undefined : (yield* chain.read(number + 1)).link.marks.findLast(isReached)
  const { last: { index }, lastAt = Infinity } = link
  const mark = later ?? (lastAt <= at && index > moment.index ? { at: lastAt, index } : moment)
  return {
    base,
    lastRecord: later === undefined ? number : number + 1,
    index: mark.index,
    revision: Infinity,
    at: mark.at
  }
})

/** True if the leader has pruned, or may be pruning, what builds on this snapshot. */
const isPruned = (chain: Chain, base: Base): Effect.Effect<boolean> =>
  Effect.match(chain.readTail, {
    // The caller then reports its own error.
    onFailure: () => false,
    onSuccess: (tail) => (tail?.floor?.record ?? 0) > base.record
  })

export interface Restored {
  /** The bytes of a backup file with that state. */
  readonly pieces: Stream.Stream<Uint8Array, ReplayError>
  readonly header: SnapshotHeader
  readonly revision: number
  readonly at: number | null
  /** The highest revision that the cluster is known to have had. */
  readonly reached: number
}

/** `scratch` is an empty store, which must stay open while the pieces are read. */
export const restoreMoment = Effect.fnUntraced(function*(
  chain: Chain,
  moment: Moment,
  scratch: StateStore["Service"]
): Effect.fn.Return<Restored, ReplayError, Scope.Scope> {
  const span = yield* findSpan(chain, moment)
  const outdated = new ChainUnusable({
    message: `that moment of ${chain.bucket.url} has just become older than backupKeep: choose a later one`
  })
  const replayed = yield* Effect.catchTag(
    replay(chain, span, scratch),
    "ChainUnusable",
    (error) => Effect.flatMap(isPruned(chain, span.base), (isGone) => Effect.fail(isGone ? outdated : error))
  )
  const { revision } = replayed.machine
  if (moment.revision !== undefined && revision !== moment.revision) {
    const message = `${chain.bucket.url} does not have revision ${moment.revision}: the nearest is ${revision}`
    return yield* new ChainUnusable({ message })
  }
  const tail = yield* chain.findSound(yield* chain.findLast(), 1)
  const snapshot = yield* replayed.snapshot
  return {
    pieces: streamSnapshot(snapshot),
    header: snapshot.header,
    revision,
    at: span.at,
    reached: tail?.reached ?? revision
  }
})

export interface ChainReport {
  readonly clusterId: string
  readonly standing: Link["standing"]
  readonly records: number
  readonly snapshots: number
  readonly oldest: Mark
  readonly latest: Mark
}

const verifyUpTo = Effect.fnUntraced(function*(
  chain: Chain,
  tail: Link & { readonly floor: Base }
): Effect.fn.Return<ChainReport, ChainError> {
  const { clusterId, floor, moment, number, standing } = tail
  const latest = { ...moment, at: findLatestTime(tail) }
  let [snapshots, oldest] = [0, moment]
  let before: Link | null = null
  yield* Stream.runForEach(
    readRecords(chain, firstKept(floor), number),
    Effect.fnUntraced(function*({ entries, link }) {
      const first = before === null ? entries[0]?.index ?? 0 : before.last.index + 1
      before = link
      if (entries.some(({ index }, place) => index !== first + place)) {
        return yield* chain.unusable(recordKey(link.number), "is damaged: its entries leave a gap")
      }
      if (link.number === floor.record) oldest = link.moment
      if (link.base?.record !== link.number || link.number < floor.record) return
      snapshots++
      yield* Stream.runDrain(readParts(chain, link.base))
    })
  )
  return { clusterId, standing, records: number - firstKept(floor) + 1, snapshots, oldest, latest }
})

/**
 * Reads every record and snapshot that is kept. Fails with the first that is missing or damaged. It begins anew if the
 * leader has pruned meanwhile.
 */
export const verifyChain = Effect.fnUntraced(function*(chain: Chain): Effect.fn.Return<ChainReport, ChainError> {
  while (true) {
    const tail = yield* withData(chain, yield* chain.readTail)
    const checked = yield* Effect.result(verifyUpTo(chain, tail))
    const isOvertaken = checked._tag === "Failure" && checked.failure._tag === "ChainUnusable" &&
      (yield* isPruned(chain, tail.floor))
    if (!isOvertaken) return yield* Effect.fromResult(checked)
  }
})

/** Says that the chain's cluster must never serve again, so that empty replicas may take over. Returns the record. */
export const declareDead = Effect.fnUntraced(function*(chain: Chain): Effect.fn.Return<Link, ChainError> {
  const first = yield* chain.readTail
  if (first === null) return yield* withData(chain, null)
  if (first.standing !== "open") return first
  const tail = (yield* chain.append({ ...headAfter(first), standing: "dead", mayStillServe: true })) ??
    (yield* chain.readTail)
  if (tail?.clusterId === first.clusterId && tail.standing === "dead") return tail
  if (tail?.ancestors.includes(first.clusterId) === true) return first
  return yield* new ChainUnusable({
    message: `cluster ${first.clusterId} has just written to ${chain.bucket.url}, so it is alive: stop it first`
  })
})
