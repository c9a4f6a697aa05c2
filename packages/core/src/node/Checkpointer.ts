/**
 * Writes the changes of applied entries to the state store: in every interval, after a certain size of changes, and
 * when the node closes. On a slow disk, that size is smaller (`raft/rules/CheckpointLimit.ts`).
 *
 * Invariant: a checkpoint is never ahead of the node's own durable log. A leader may apply entries that are durable on
 * its followers, but not yet on its own disk. After a power loss, a checkpoint with them would be ahead of the log.
 */
import { Clock, Duration, Effect, type Scope } from "effect"
import type { StorageFailed } from "../DistKvError.ts"
import type { Settings } from "../DistKvSettings.ts"
import { monotonicMs } from "../domain/Milliseconds.ts"
import type { LogIndex } from "../domain/Position.ts"
import { StateStore } from "../ports/StateStore.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import type { Watches } from "../raft/watches/Watches.ts"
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

/** How often the conditions are checked within an interval. */
const checksPerInterval = 10
/**
 * A node is busy if it applies this many entries from one check to the next. A checkpoint holds up a few writes however
 * small it is, so a busy node makes one only in this interval, or for the size of the changes.
 */
const busyEntries = 10
const busyIntervalMs = 5000
/** A checkpoint of more entries holds up more writes than several smaller ones do. */
const maxStretchedEntries = 4000
/**
 * While small writes trickle in, a checkpoint would write a page for nearly each. So it waits for up to this many
 * intervals and this long, unless the writes pause for half an interval.
 */
const trickleIntervals = 10
const trickleMs = 10_000
/** A closing node waits for its checkpoint, so none should take longer, even if it holds up no write. */
const longestCheckpointMs = 10_000

export const make = Effect.fnUntraced(function*(
  options: CheckpointerOptions
): Effect.fn.Return<Checkpointer, never, StateStore | Scope.Scope> {
  const { measureSpace, node, settings, succeeded, watches } = options
  const { checkpointBytes: bytes, checkpointInterval: interval } = settings
  const { conditions, diskSpeed, machine } = node
  const longestMs = Math.min(longestCheckpointMs, Duration.toMillis(settings.commitTimeout) / 2)
  const store = yield* StateStore
  const clock = yield* Clock.Clock
  const counters = { count: 0, seconds: 0 }
  const pauseMs = Duration.toMillis(interval) / checksPerInterval
  const pause = clock.sleep(Duration.millis(pauseMs))
  // On a slow disk, writes wait for the next checkpoint, so it must not wait for the next check.
  const pauseUntil = (holds: () => boolean) =>
    diskSpeed.isLimited ? Effect.raceFirst(pause, conditions.until(holds)) : pause

  // Installing a snapshot also makes a checkpoint.
  const mayBegin = () => machine.isDirty && !machine.isFrozen && !machine.isReplacing && node.space.fitsCheckpoint
  const isDue = () => mayBegin() && (machine.dirtyBytes >= bytes || diskSpeed.isCheckpointDue)
  const follows = (index: LogIndex) => node.durable.index >= index
  // Writes are refused only at several times this size.
  const isDelayedByWatches = () => machine.dirtyBytes < 2 * bytes && watches.needsDroppedEvents

  const trickleChecks = Math.min(trickleIntervals * checksPerInterval, trickleMs / pauseMs)
  const isLittle = (entries: number) =>
    entries < Math.min(maxStretchedEntries, node.parts.limits.logEntries) && machine.dirtyBytes < bytes / 8

  let hurried = false

  const write = Effect.gen(function*() {
    hurried = false
    const planned = diskSpeed.planCheckpoint()
    const checkpoint = machine.freeze()
    // The next turn takes the writes that have waited for room in a checkpoint.
    if (diskSpeed.isLimited) node.parts.offer({ _tag: "GoOn" })
    const { index } = checkpoint.meta.applied
    while (!follows(index)) yield* pauseUntil(() => follows(index))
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
      let checks = checksPerInterval
      let quietChecks = 0
      const first = machine.applied
      // The last checkpoint of a closing node may be under way beside this loop.
      for (let i = 0; i < checks && !isDue(); i++) {
        const { applied } = machine
        yield* pauseUntil(isDue)
        if ((hurried || node.space.wantsCheckpoint) && mayBegin()) break
        const isBusy = machine.applied - applied >= busyEntries && machine.applied - first < maxStretchedEntries
        quietChecks = machine.applied === applied ? quietChecks + 1 : 0
        const trickles = quietChecks < checksPerInterval / 2 && isLittle(machine.applied - first)
        checks = Math.max(checksPerInterval, isBusy ? busyIntervalMs / pauseMs : 0, trickles ? trickleChecks : 0)
        if (!diskSpeed.mayPostponeCheckpoint) checks = checksPerInterval
      }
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

  const soon = (): void => {
    hurried = true
  }

  return { counters, soon, run, last }
})
