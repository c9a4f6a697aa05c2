/**
 * Writes the changes of applied entries to the state store: in every interval, after a certain size of changes, and
 * when the node closes. On a slow disk, that size is smaller (`raft/rules/CheckpointLimit.ts`). So it is with little
 * memory (`store/keys/CheckpointMemory.ts`).
 *
 * Invariant: a checkpoint is never ahead of the node's own durable log. A leader may apply entries that are durable on
 * its followers, but not yet on its own disk. After a power loss, a checkpoint with them would be ahead of the log.
 * Nor is it ahead of the durable term, or the node might take an earlier leader for one that has lost its entries.
 */
import { Clock, Duration, Effect, type Scope } from "effect"
import type { StorageFailed } from "../DistKvError.ts"
import type { Settings } from "../DistKvSettings.ts"
import { monotonicMs } from "../domain/Milliseconds.ts"
import type { LogIndex } from "../domain/Position.ts"
import { StateStore } from "../ports/StateStore.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import type { Watches } from "../raft/watches/Watches.ts"
import { checksPerInterval, fillsMemory, makeCheckpointTimer } from "./CheckpointTimer.ts"
import { timeCheckpoint } from "./DiskWatch.ts"

export interface CheckpointerOptions {
  readonly node: NodeState
  readonly watches: Pick<Watches, "needsDroppedEvents">
  readonly settings: Pick<Settings, "checkpointBytes" | "checkpointInterval" | "commitTimeout">
  readonly measureSpace: Effect.Effect<unknown, StorageFailed>
  /** Called after each successful checkpoint. */
  readonly succeeded: () => void
}

export interface Checkpointer {
  readonly counters: { count: number; seconds: number }
  /** Makes the next checkpoint within a tenth of the interval, because a caller waits for it. */
  readonly soon: () => void
  /** Runs for ever; fails with the first checkpoint that fails. */
  readonly run: Effect.Effect<never, StorageFailed>
  /**
   * Writes the last checkpoint before the node closes. There is none if the log is not durable within an interval, or
   * if the node has failed meanwhile, after which nothing may be written.
   */
  readonly last: (hasFailed: () => boolean) => Effect.Effect<void, StorageFailed>
}

/** A closing node waits for its checkpoint, so none should take longer, even if it holds up no write. */
const longestCheckpointMs = 10_000

export const make = Effect.fnUntraced(function*(
  options: CheckpointerOptions
): Effect.fn.Return<Checkpointer, never, StateStore | Scope.Scope> {
  const { measureSpace, node, settings, succeeded, watches } = options
  const { checkpointBytes: bytes } = settings
  const { conditions, diskSpeed, machine } = node
  const longestMs = Math.min(longestCheckpointMs, Duration.toMillis(settings.commitTimeout) / 2)
  const store = yield* StateStore
  const clock = yield* Clock.Clock
  const counters = { count: 0, seconds: 0 }
  const due = makeCheckpointTimer(node, settings, clock)
  const { mayBegin, pause, pauseUntil, soon } = due
  const follows = (index: LogIndex, term = node.term) => node.durable.index >= index && node.durable.term >= term
  // Writes are refused only at several times this size.
  const isDelayedByWatches = () => machine.dirtyBytes < 2 * bytes && !fillsMemory(node) && watches.needsDroppedEvents

  const write = Effect.gen(function*() {
    due.reset()
    const planned = diskSpeed.planCheckpoint()
    const isAwaited = due.isAwaited()
    const checkpoint = machine.freeze()
    // The next turn takes the writes that have waited for room in a checkpoint.
    if (isAwaited) node.parts.offer({ _tag: "GoOn" })
    const { index } = checkpoint.meta.applied
    const { term } = node
    while (!follows(index, term)) yield* pauseUntil(() => follows(index, term), isAwaited)
    const running = diskSpeed.running = { ...planned, beganAt: monotonicMs(clock), ms: 0, waitMs: 0 }
    const timer = yield* Effect.forkChild(timeCheckpoint(node, running))
    yield* Effect.uninterruptible(Effect.andThen(store.checkpoint(checkpoint), Effect.sync(() => machine.thaw())))
    timer.interruptUnsafe()
    diskSpeed.endCheckpoint(running, longestMs)
    counters.count++
    succeeded()
    counters.seconds += (monotonicMs(clock) - running.beganAt) / 1000
  })

  const run = Effect.gen(function*() {
    while (true) {
      yield* conditions.until(() => machine.isDirty)
      yield* due.awaitDue
      for (let i = 0; i < checksPerInterval && isDelayedByWatches(); i++) yield* pause
      // Another program may have filled the disk. The role fiber takes the result in its next turn.
      if (store.space !== undefined) yield* Effect.andThen(measureSpace, Effect.yieldNow)
      if (mayBegin()) yield* Effect.andThen(write, measureSpace)
    }
  })

  const last = Effect.fnUntraced(function*(hasFailed: () => boolean) {
    if (!mayBegin()) return
    for (let i = 0; i < checksPerInterval && !follows(machine.applied); i++) yield* pause
    // Meanwhile, the loop may have begun a checkpoint.
    if (mayBegin() && follows(machine.applied) && !hasFailed()) yield* write
  })

  return { counters, soon, run, last }
})
