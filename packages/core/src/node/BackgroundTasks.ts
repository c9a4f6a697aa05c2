/**
 * A node's tasks beside its role: reading entries that the state machine still needs, compacting the log, saving the
 * identity, sweeping deadlines and watching the disk. Each is a loop that posts its results as messages.
 */
import { Effect, Queue } from "effect"
import type { StorageFailed } from "../DistKvError.ts"
import type { ClusterId, Identity, Pledge, Refusal } from "../domain/Identity.ts"
import type { LogIndex } from "../domain/Position.ts"
import { LogStore } from "../ports/LogStore.ts"
import type { StateStore } from "../ports/StateStore.ts"
import type { OpenTransport } from "../ports/Transport.ts"
import { logLevelFloor } from "../raft/membership/LevelFloor.ts"
import type { NodeMessage, Persisted } from "../raft/roles/NodeMessage.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { sweepTimer } from "../raft/roles/Timers.ts"
import { watchDisk } from "./DiskWatch.ts"
import * as SpaceWatch from "./SpaceWatch.ts"

/** The maximum size of entries read at once for the state machine, in bytes. */
const applyPageBytes = 1024 * 1024

export interface BackgroundTasks {
  /** Reads entries of the log for the state machine. A new request replaces one that has not begun. */
  readonly readForApply: (from: LogIndex, to: LogIndex) => void
  /** Deletes the beginning of the log from the disk. A new request replaces one that has not begun. */
  readonly compact: (to: LogIndex) => void
  /** Makes the id of the cluster that admitted this node durable. */
  readonly adopt: (clusterId: ClusterId) => void
  /** Makes it durable that the cluster refuses this node. */
  readonly saveRefusal: (reason: Refusal) => void
  /** Makes a pledge durable, unless this node belongs to a cluster by then, and calls `done`. */
  readonly savePledge: (pledge: Pledge, done: () => void) => void
  /** Makes it durable that this cluster has replaced the node's own, and calls `done`. */
  readonly saveSuccessor: (successor: ClusterId, done: () => void) => void
  /** Makes this field of the identity durable, and calls `done`. */
  readonly saveDeclinedVote: (declinedVote: boolean, done: () => void) => void
  /** The log has grown durably by this many bytes. Passes the message on to the node. */
  readonly persisted: (message: Persisted, bytes: number) => void
  readonly measureSpace: SpaceWatch.SpaceWatch["measure"]
  /** The loops for a node. */
  readonly loops: (
    state: NodeState,
    identity: Identity,
    transport: OpenTransport
  ) => ReadonlyArray<Effect.Effect<void, StorageFailed>>
}

/** Changes of a node's identity. */
type News = { readonly clusterId: ClusterId } | { readonly refused: Refusal } | { readonly pledge: Pledge } | {
  readonly replacedBy: ClusterId
} | { readonly declinedVote: boolean }

/** A member of a cluster needs no pledge: it lets no other cluster be founded with it. */
const withNews = (identity: Identity, news: News): Identity => {
  const { pledge, ...changed } = { ...identity, ...news }
  return pledge === undefined || changed.clusterId !== null ? changed : { ...changed, pledge }
}

export const make = Effect.fnUntraced(function*(
  offer: (message: NodeMessage) => void
): Effect.fn.Return<BackgroundTasks, never, LogStore | StateStore> {
  const store = yield* LogStore
  const reads = yield* Queue.sliding<readonly [LogIndex, LogIndex]>(1)
  const news = yield* Queue.unbounded<readonly [change: News, done?: () => void]>()
  const space = yield* SpaceWatch.make(offer)
  const compactions = yield* Queue.sliding<LogIndex>(1)

  const compact = Effect.gen(function*() {
    while (true) yield* store.compact(yield* Queue.take(compactions))
  })

  const readForApply = Effect.gen(function*() {
    while (true) {
      const [from, to] = yield* Queue.take(reads)
      const entries = yield* store.read(from, to, applyPageBytes)
      offer({ _tag: "EntriesRead", to: null, entries })
    }
  })
  const keepIdentity = (first: Identity, transport: OpenTransport) =>
    Effect.gen(function*() {
      let identity = first
      while (true) {
        const [change, done] = yield* Queue.take(news)
        identity = withNews(identity, change)
        yield* Effect.uninterruptible(store.saveIdentity(identity))
        done?.()
        if (!("clusterId" in change)) continue
        transport.setClusterId(change.clusterId)
        offer({ _tag: "Adopted", clusterId: change.clusterId })
      }
    })
  return {
    compact: (to) => void Queue.offerUnsafe(compactions, to),
    readForApply: (from, to) => void Queue.offerUnsafe(reads, [from, to] as const),
    adopt: (clusterId) => void Queue.offerUnsafe(news, [{ clusterId }]),
    saveRefusal: (refused) => void Queue.offerUnsafe(news, [{ refused }]),
    savePledge: (pledge, done) => void Queue.offerUnsafe(news, [{ pledge }, done]),
    saveSuccessor: (replacedBy, done) => void Queue.offerUnsafe(news, [{ replacedBy }, done]),
    saveDeclinedVote: (declinedVote, done) => void Queue.offerUnsafe(news, [{ declinedVote }, done]),
    persisted: (message, bytes) => {
      space.written(bytes)
      offer(message)
    },
    measureSpace: space.measure,
    loops: (
      state,
      identity,
      transport
    ) => [
      readForApply,
      compact,
      keepIdentity(identity, transport),
      sweepTimer(state),
      space.run(state),
      watchDisk(state),
      logLevelFloor(state)
    ]
  }
})
