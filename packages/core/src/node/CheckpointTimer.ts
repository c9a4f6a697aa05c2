/** Decides when the next checkpoint begins: by time, by the size of the changes, or by the memory that it will take. */
import { type Clock, Duration, Effect } from "effect"
import type { Settings } from "../DistKvSettings.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"

/** How often the conditions are checked within an interval. */
export const checksPerInterval = 10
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

export interface CheckpointTimer {
  readonly mayBegin: () => boolean
  /** True if writes may be waiting for the next checkpoint to begin. */
  readonly isAwaited: () => boolean
  /** Waits for the next check. */
  readonly pause: Effect.Effect<void>
  /** The same, but if `isAwaited`, only until the condition holds. */
  readonly pauseUntil: (holds: () => boolean, isAwaited: boolean) => Effect.Effect<void>
  readonly awaitDue: Effect.Effect<void>
  /** Makes a checkpoint due at the next check, until `reset` is called. */
  readonly soon: () => void
  readonly reset: () => void
}

/** True if the next checkpoint has reached its bound. Writers may have to wait from half of it on. */
export const fillsMemory = ({ machine, writes }: NodeState): boolean =>
  machine.checkpointMemory >= machine.checkpointMemoryBound / (writes.parkedCount > 0 ? 2 : 1)

export const makeCheckpointTimer = (
  node: NodeState,
  { checkpointBytes: bytes, checkpointInterval: interval }: Pick<Settings, "checkpointBytes" | "checkpointInterval">,
  clock: Clock.Clock
): CheckpointTimer => {
  const { conditions, diskSpeed, machine } = node
  const pauseMs = Duration.toMillis(interval) / checksPerInterval
  const pause = clock.sleep(Duration.millis(pauseMs))
  // On a slow disk, writes wait for the next checkpoint, so it must not wait for the next check.
  const pauseUntil = (holds: () => boolean, isAwaited = diskSpeed.isLimited) =>
    isAwaited ? Effect.raceFirst(pause, conditions.until(holds)) : pause

  // Installing a snapshot also makes a checkpoint.
  const mayBegin = () => machine.isDirty && !machine.isFrozen && !machine.isReplacing && node.space.fitsCheckpoint
  const isDue = () => mayBegin() && (machine.dirtyBytes >= bytes || diskSpeed.isCheckpointDue)
  const isBounded = machine.checkpointMemoryBound !== Number.POSITIVE_INFINITY
  const isDueForMemory = () => fillsMemory(node) && mayBegin()

  const trickleChecks = Math.min(trickleIntervals * checksPerInterval, trickleMs / pauseMs)
  const isLittle = (entries: number) =>
    entries < Math.min(maxStretchedEntries, node.parts.limits.logEntries) && machine.dirtyBytes < bytes / 8

  let hurried = false

  const awaitDue = Effect.gen(function*() {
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
  })

  return {
    mayBegin,
    isAwaited: () => diskSpeed.isLimited || fillsMemory(node) || (isBounded && node.writes.parkedCount > 0),
    pause,
    pauseUntil,
    awaitDue: isBounded ? Effect.raceFirst(awaitDue, conditions.until(isDueForMemory)) : awaitDue,
    soon: () => void (hurried = true),
    reset: () => void (hurried = false)
  }
}
