/**
 * How large a checkpoint may be on this disk (thesis §5.2). The log shares the disk, and its syncs wait behind a
 * checkpoint's pages. Sizes are estimated numbers of disk writes.
 *
 * Invariant: there is no limit until a checkpoint has held up writes or has taken very long. So a fast disk keeps its
 * large checkpoints, which cost less for each change.
 */

/** A checkpoint should hold up writes for no longer than this. */
export const targetWaitMs = 500
/** Every checkpoint writes about a dozen pages of its own, so smaller ones would gain little. */
const minSize = 32
/** A disk that writes more within the target needs no limit. */
const maxSize = 2048

export interface CheckpointTiming {
  readonly size: number
  readonly ms: number
  /** The longest time for which the log, or the writers, stood still meanwhile. */
  readonly waitMs: number
  /** How much of a wait has other causes, such as the latency of one sync or a shortage of CPU time. */
  readonly allowanceMs: number
}

/** The limit after this checkpoint. `longestMs` bounds even a checkpoint that holds up nobody. */
export const nextLimit = (limit: number, timing: CheckpointTiming, longestMs: number): number => {
  const { allowanceMs, ms, size, waitMs } = timing
  const targetMs = targetWaitMs + allowanceMs
  const load = Math.max(waitMs / targetMs, ms / (longestMs + allowanceMs))
  // If a tiny checkpoint takes long, the disk has stalled, which says nothing about its speed.
  if (limit === Number.POSITIVE_INFINITY && (load <= 1 || size < minSize)) return limit
  // The log may have been idle for some or all of the time. So only the duration can show that more would fit.
  const proven = Math.max(limit, size * targetMs / Math.max(ms, 1))
  const fitting = load > 0.5 ? Math.min(size / load, proven) : proven
  // It grows in steps, because many volumes let a short burst pass at full speed.
  const next = Math.max(minSize, Math.min(fitting, Math.max(limit, 2 * size)))
  return next > maxSize ? Number.POSITIVE_INFINITY : next
}
