/**
 * The fibers that work on snapshots for the role fiber, and post their results to the inbox. This file builds and reads
 * snapshots; `SnapshotReceiver.ts` receives them.
 *
 * If the disk has no room for it, an unfinished snapshot is discarded and tried again later. A damaged state stops the
 * node.
 */
import { Clock, Deferred, Duration, Effect, Option, Queue, type Scope } from "effect"
import type { StorageFailed } from "../DistKvError.ts"
import type { ClusterId, NodeId } from "../domain/Identity.ts"
import { monotonicMs } from "../domain/Milliseconds.ts"
import { isSameSnapshot, type SnapshotId } from "../domain/Snapshot.ts"
import { StateStore, type StoredSnapshot } from "../ports/StateStore.ts"
import type { NodeMessage } from "../raft/roles/NodeMessage.ts"
import type { SnapshotTasks } from "../raft/snapshots/SnapshotTasks.ts"
import { ReplaceableScope } from "./ReplaceableScope.ts"
import { type SnapshotCounters, zeroSnapshotCounters } from "./SnapshotCounters.ts"
import { receiveSnapshots } from "./SnapshotReceiver.ts"

/** The pause after a snapshot could not be built. */
const buildAgainAfter = Duration.seconds(1)

/** Time that was not used for reading counts towards later reads up to this much, since timers fire late. */
const creditSeconds = 0.01

export interface Snapshots {
  readonly tasks: SnapshotTasks
  readonly counters: Readonly<SnapshotCounters>
  readonly loops: ReadonlyArray<Effect.Effect<never, StorageFailed>>
}

interface ReadRequest {
  readonly to: NodeId
  readonly id: SnapshotId
  readonly offset: number
  readonly length: number
}

export interface SnapshotsOptions {
  readonly offer: (message: NodeMessage) => void
  readonly clusterId: () => ClusterId | null
  /** The maximum rate at which snapshots are read, for all followers together. */
  readonly bytesPerSecond: number
}

export const make = Effect.fnUntraced(function*(
  options: SnapshotsOptions
): Effect.fn.Return<Snapshots, never, StateStore | Scope.Scope> {
  const store = yield* StateStore
  const clock = yield* Clock.Clock
  const counters = zeroSnapshotCounters()
  const seconds = () => monotonicMs(clock) / 1000
  const outgoing = yield* makeSender(store, options, counters, seconds)
  const incoming = yield* receiveSnapshots(store, options.offer, counters, seconds)
  return { tasks: { ...outgoing.tasks, ...incoming.tasks }, counters, loops: [...outgoing.loops, ...incoming.loops] }
})

const countBuilt = (counters: SnapshotCounters, { last }: SnapshotId): void => {
  counters.built++
  counters.lastIndex = last.index
}

const makeSender = Effect.fnUntraced(function*(
  store: StateStore["Service"],
  options: SnapshotsOptions,
  counters: SnapshotCounters,
  seconds: () => number
) {
  const { clusterId, offer } = options
  const held = new ReplaceableScope<StoredSnapshot | null>()
  yield* Effect.addFinalizer(() => held.release)
  const builds = yield* Queue.sliding<"build" | "drop">(1)
  const reads = yield* Queue.unbounded<ReadRequest>()
  /** Completed when the snapshot that is being built is no longer needed. */
  let dropped = Deferred.makeUnsafe<null>()
  const build = Effect.gen(function*() {
    while (true) {
      if ((yield* Queue.take(builds)) === "drop") {
        yield* held.release
        continue
      }
      const began = seconds()
      counters.building = true
      dropped = Deferred.makeUnsafe()
      const built = yield* Effect.result(
        held.replace(Effect.raceFirst(store.snapshot(clusterId()), Deferred.await(dropped)))
      )
      if (held.current === null) yield* held.release
      counters.building = false
      counters.buildSeconds += seconds() - began
      if (built._tag === "Success") {
        if (built.success !== null) countBuilt(counters, built.success.id)
      } else if (built.failure._tag === "StorageFailed") return yield* built.failure
      else {
        counters.failed++
        yield* Effect.logWarning(`building a snapshot failed, trying again: ${built.failure.message}`)
        yield* Effect.sleep(buildAgainAfter)
      }
      // This build also answers a later leadership that has asked meanwhile. Another build would discard the
      // snapshot before the leader sees it: it would ask again during every build, and never send one.
      if (Option.contains(yield* Queue.poll(builds), "drop")) yield* held.release
      offer({ _tag: "SnapshotBuilt" })
    }
  })
  return {
    tasks: {
      current: () => held.current?.id ?? null,
      build: () => void Queue.offerUnsafe(builds, "build"),
      drop: () => {
        Queue.offerUnsafe(builds, "drop")
        Deferred.doneUnsafe(dropped, Effect.succeed(null))
      },
      read: (to: NodeId, id: SnapshotId, offset: number, length: number) =>
        void Queue.offerUnsafe(reads, { to, id, offset, length })
    },
    loops: [build, serveReads(held, reads, options, counters, seconds)]
  }
})

const serveReads = Effect.fnUntraced(function*(
  held: ReplaceableScope<StoredSnapshot | null>,
  reads: Queue.Queue<ReadRequest>,
  { bytesPerSecond, offer }: SnapshotsOptions,
  counters: SnapshotCounters,
  seconds: () => number
): Effect.fn.Return<never> {
  /** When the bytes that were read so far are paid for, in seconds. */
  let paidAt = 0
  while (true) {
    const { id, length, offset, to } = yield* Queue.take(reads)
    const { current } = held
    // Without an answer, the request would wait forever, because the next snapshot may have the same id.
    const reportGone = () => offer({ _tag: "SnapshotRead", to, id, offset, data: new Uint8Array(0) })
    if (current === null || !isSameSnapshot(current.id, id)) {
      reportGone()
      continue
    }
    const data = yield* Effect.result(current.read(offset, length))
    if (data._tag === "Failure") {
      // If another snapshot has replaced it, it is gone. If not, it is damaged or gave way, and a new one is built.
      if (held.current === current) {
        counters.failed++
        yield* Effect.logWarning(data.failure.message)
        yield* held.release
      }
      reportGone()
      continue
    }
    counters.sentBytes += data.success.length
    offer({ _tag: "SnapshotRead", to, id, offset, data: data.success })
    paidAt = Math.max(paidAt, seconds() - creditSeconds) + data.success.length / bytesPerSecond
    if (paidAt > seconds()) yield* Effect.sleep(Duration.seconds(paidAt - seconds()))
  }
})
