/**
 * Times the disk's writes for `DiskSpeed`. These fibers count their own wake-ups instead of reading a clock, because a
 * paused process or a blocked event loop would make any disk look slow.
 */
import { Effect } from "effect"
import type { RunningCheckpoint } from "../raft/disks/DiskSpeed.ts"
import { readDiskStatus } from "../raft/disks/DiskStatus.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { sleepUntilTick } from "./Ticks.ts"

const stepMs = 50
/** A log commit is stalled once it has outlasted this many steps, after the check of each second has found it late. */
const stalledSteps = 40
/** A slow disk is logged at most this often. */
const warnEveryMs = 600_000

/** Runs beside a checkpoint, until it is interrupted. */
export const timeCheckpoint = Effect.fnUntraced(function*(
  node: NodeState,
  running: RunningCheckpoint
): Effect.fn.Return<never> {
  let commit: number | null = null
  let [logWaitMs, heldMs] = [0, 0]
  while (true) {
    yield* Effect.sleep(stepMs)
    const current = node.parts.commitBusySince()
    logWaitMs = current === null ? 0 : stepMs + (current === commit ? logWaitMs : 0)
    commit = current
    if (node.leadership !== null && node.diskSpeed.isCheckpointFull) heldMs += stepMs
    running.ms += stepMs
    running.waitMs = Math.max(running.waitMs, logWaitMs, heldMs)
  }
})

/** Finds stalled log commits, and logs when the disk becomes slow, stalls, or works again. */
export const watchDisk = Effect.fnUntraced(function*(node: NodeState): Effect.fn.Return<never> {
  const { diskSpeed, parts: { clock, commitBusySince } } = node
  let wasStalled = false
  let warnedAt = Number.NEGATIVE_INFINITY
  while (true) {
    yield* sleepUntilTick(1000)
    const commit = commitBusySince()
    if (commit !== null && commit !== diskSpeed.stalledCommit && clock() - commit > stepMs) {
      for (let i = 0; i < stalledSteps && commitBusySince() === commit; i++) yield* Effect.sleep(stepMs)
      diskSpeed.stalledCommit = commit
    }
    const disk = readDiskStatus(node)
    const isStalled = disk?.state === "stalled"
    if (isStalled !== wasStalled) {
      yield* isStalled ? Effect.logWarning(disk.problem) : Effect.logInfo("the disk works again")
      // The writes that have waited for a stall are no sign of a slow disk.
      warnedAt = Math.max(warnedAt, clock() - warnEveryMs + 10_000)
    } else if (disk?.state === "slow" && clock() - warnedAt >= warnEveryMs) {
      warnedAt = clock()
      yield* Effect.logWarning(disk.problem)
    }
    wasStalled = isStalled
  }
})
