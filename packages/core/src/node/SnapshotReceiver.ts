/** The fiber that stores, checks and installs a snapshot from the leader, one step after the other. */
import { Deferred, Effect, Queue, type Scope } from "effect"
import type { StorageFailed } from "../DistKvError.ts"
import { snapshotText } from "../domain/MemberReport.ts"
import type { LogId } from "../domain/Position.ts"
import type { MalformedSnapshot, SnapshotId } from "../domain/Snapshot.ts"
import type { IncomingSnapshot, SnapshotUnwritten, StateStore } from "../ports/StateStore.ts"
import type { NodeMessage } from "../raft/roles/NodeMessage.ts"
import type { SnapshotTasks } from "../raft/snapshots/SnapshotTasks.ts"
import { ReplaceableScope } from "./ReplaceableScope.ts"
import type { SnapshotCounters } from "./SnapshotCounters.ts"
import { loadTables } from "./TableLoading.ts"

/** The time between two log lines about the progress of a snapshot, in seconds. */
const logEvery = 10

type Step =
  | { readonly _tag: "Receive"; readonly id: SnapshotId }
  | { readonly _tag: "Discard"; readonly last: LogId; readonly rows: ReadonlyArray<Uint8Array> }
  | { readonly _tag: "Append"; readonly bytes: Uint8Array }
  | { readonly _tag: "LacksRoom"; readonly id: SnapshotId; readonly left: number }
  | { readonly _tag: "Prepare" | "Install" | "Abandon" }

type Offer = (message: NodeMessage) => void

class SnapshotReceiver {
  readonly steps: Queue.Queue<Step>
  readonly held = new ReplaceableScope<IncomingSnapshot>()
  private readonly store: StateStore["Service"]
  private readonly offer: Offer
  private readonly counters: SnapshotCounters
  /** The monotonic clock. */
  private readonly seconds: () => number
  private id: SnapshotId | null = null
  private kept = 0
  /** Completed when the current snapshot is abandoned. */
  private abandoned = Deferred.makeUnsafe<void>()
  /** When its last byte was received. */
  private completedAt = 0
  /** When its progress was last logged. */
  private loggedAt = 0

  constructor(
    store: StateStore["Service"],
    offer: Offer,
    counters: SnapshotCounters,
    seconds: () => number,
    steps: Queue.Queue<Step>
  ) {
    this.store = store
    this.offer = offer
    this.counters = counters
    this.seconds = seconds
    this.steps = steps
  }

  readonly run: Effect.Effect<never, StorageFailed> = Effect.gen({ self: this }, function*() {
    while (true) {
      const step = yield* Queue.take(this.steps)
      yield* this.take(step).pipe(
        Effect.catchTag(
          "SnapshotUnwritten",
          (error: SnapshotUnwritten) =>
            Effect.andThen(Effect.logWarning(error.message), this.refuse(false, error.lacksRoom))
        ),
        Effect.catchTag(
          "MalformedSnapshot",
          (error) => Effect.andThen(Effect.logWarning(`refused a snapshot: ${error.message}`), this.refuse(true))
        )
      )
    }
  })

  private take(step: Step): Effect.Effect<void, SnapshotUnwritten | MalformedSnapshot | StorageFailed> {
    if (step._tag === "Receive") return this.begin(step.id)
    if (step._tag === "LacksRoom") return this.logNoRoom(step.id, step.left)
    if (step._tag === "Discard") return this.discard(step.last, step.rows)
    const { held, id } = this
    const { current } = held
    if (id === null || current === null) return Effect.void
    switch (step._tag) {
      case "Append":
        return Effect.flatMap(current.append(step.bytes), () => {
          this.kept += step.bytes.length
          this.counters.receivedBytes += step.bytes.length
          this.offer({ _tag: "SnapshotKept", id, bytes: this.kept })
          return this.logProgress(id)
        })
      case "Prepare":
        this.completedAt = this.seconds()
        return Effect.andThen(
          Effect.logInfo("received the whole snapshot, installing it"),
          Effect.raceFirst(
            Effect.map(current.prepare, (header) => this.offer({ _tag: "SnapshotPrepared", id, header })),
            Deferred.await(this.abandoned)
          )
        )
      case "Install":
        return this.install(current)
      case "Abandon":
        this.counters.receiving = false
        return held.release
    }
  }

  /** Cancels a preparation, which could otherwise take minutes and fill the disk. */
  stop(): void {
    Deferred.doneUnsafe(this.abandoned, Effect.void)
  }

  private discard(last: LogId, rows: ReadonlyArray<Uint8Array>): Effect.Effect<void, StorageFailed> {
    return Effect.andThen(
      Effect.logWarning(
        "the disk has no room for a snapshot beside this node's outdated state, so that is discarded first. The node " +
          "still votes, but serves no reads until the snapshot is installed"
      ),
      Effect.uninterruptible(this.store.discard!(last, rows))
    )
  }

  private logNoRoom({ bytes }: SnapshotId, left: number): Effect.Effect<void> {
    this.counters.failed++
    return Effect.logWarning(
      `refused a snapshot of ${bytes} bytes: the disk has only ${left} bytes above its reserve. This node ` +
        "cannot catch up until its volume is larger or the cluster has less data"
    )
  }

  /** Logs the progress of the snapshot from time to time. */
  private logProgress({ bytes }: SnapshotId): Effect.Effect<void> {
    const now = this.seconds()
    if (this.kept === bytes || now - this.loggedAt < logEvery) return Effect.void
    this.loggedAt = now
    return Effect.logInfo(`receiving a snapshot: ${snapshotText({ receivedBytes: this.kept, sizeBytes: bytes })}`)
  }

  private begin(id: SnapshotId): Effect.Effect<void, SnapshotUnwritten> {
    this.id = id
    this.kept = 0
    this.abandoned = Deferred.makeUnsafe()
    this.counters.receiving = true
    this.loggedAt = this.seconds()
    const size = snapshotText({ receivedBytes: 0, sizeBytes: id.bytes })
    return Effect.andThen(
      Effect.logInfo(
        `the leader's log no longer has the entries that this node needs, so it is receiving a snapshot: ${size}. ` +
          "This node is not ready until the snapshot is installed"
      ),
      Effect.asVoid(this.held.replace(this.store.receive))
    )
  }

  private readonly install = Effect.fnUntraced({ self: this }, function*(current: IncomingSnapshot) {
    const { counters, seconds } = this
    const meta = yield* Effect.uninterruptible(current.install)
    const tables = yield* loadTables(this.store)
    counters.installed++
    counters.installSeconds += seconds() - this.completedAt
    counters.lastIndex = meta.applied.index
    counters.receiving = false
    this.offer({ _tag: "SnapshotInstalled", meta, tables })
    yield* Effect.logInfo(`installed the snapshot, up to entry ${meta.applied.index}`)
    yield* this.held.release
  })

  private readonly refuse = Effect.fnUntraced(
    { self: this },
    function*(malformed: boolean, lacksRoom: boolean = false) {
      const { id } = this
      this.counters.failed++
      this.counters.receiving = false
      yield* this.held.release
      if (id !== null) this.offer({ _tag: "SnapshotRefused", id, malformed, lacksRoom })
    }
  )
}

/** Received bytes are deleted when the scope closes. */
export const receiveSnapshots = Effect.fnUntraced(function*(
  store: StateStore["Service"],
  offer: Offer,
  counters: SnapshotCounters,
  seconds: () => number
): Effect.fn.Return<
  {
    readonly tasks: Omit<SnapshotTasks, "current" | "build" | "drop" | "read">
    readonly loops: ReadonlyArray<Effect.Effect<never, StorageFailed>>
  },
  never,
  Scope.Scope
> {
  const steps = yield* Queue.unbounded<Step>()
  const receiver = new SnapshotReceiver(store, offer, counters, seconds, steps)
  yield* Effect.addFinalizer(() => receiver.held.release)
  const post = (step: Step) => void Queue.offerUnsafe(steps, step)
  return {
    tasks: {
      receive: (id: SnapshotId) => post({ _tag: "Receive", id }),
      append: (bytes: Uint8Array) => post({ _tag: "Append", bytes }),
      prepare: () => post({ _tag: "Prepare" }),
      install: () => post({ _tag: "Install" }),
      abandon: () => {
        receiver.stop()
        post({ _tag: "Abandon" })
      },
      lacksRoom: (id: SnapshotId, left: number) => post({ _tag: "LacksRoom", id, left }),
      discard: store.discard && ((last, rows) => post({ _tag: "Discard", last, rows })),
      discardedFor: store.discardedFor?.()
    },
    loops: [receiver.run]
  }
})
