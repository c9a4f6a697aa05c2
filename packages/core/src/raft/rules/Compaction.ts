/**
 * How much of its log a node keeps (thesis §5.1): enough for followers that are a little behind, and not more.
 *
 * Each node decides for itself, since what is dropped is in its own state and on its own disk.
 *
 * Invariant: nothing is dropped that the last checkpoint does not hold. A follower in contact loses what it still needs
 * only when the log has outgrown its bounds many times over, so that a snapshot is the shorter way, or when the log
 * would fill the disk.
 */
import type { LogIndex } from "../../domain/Position.ts"

/** Bounds on the entries kept behind the last one. */
export interface LogLimits {
  readonly logEntries: number
  readonly logBytes: number
}

/** The parts of a log that this rule needs. */
export interface CompactionView {
  /** The index before the first entry kept. */
  readonly base: LogIndex
  readonly last: LogIndex
  /** The lowest index after which there are at most so many bytes of entries. */
  readonly lowestWithin: (maxBytes: number) => LogIndex
  /** The index at which the last checkpoint stands. */
  readonly checkpointed: LogIndex
  /** The lowest index after which a follower in contact may still need entries; infinite if none does. */
  readonly needed: number
  /** The most bytes that are kept for followers; see `roomForFollowers`. Half of it bounds any log. */
  readonly roomBytes: number
  /** True if a follower is catching up. Then only the size of the log counts, and not the number of its entries. */
  readonly isAwaited: boolean
}

/** A log may exceed its bounds by this factor for the sake of a follower. */
const patience = 32
/** A lack of disk space does not reduce the room below this size. */
const leastRoomBytes = 8 * 1024 * 1024

/**
 * The most bytes of log that are kept for a follower whose snapshot has `snapshotBytes`. Of the `diskBytes` that the
 * log has or could take, half are left to the state.
 */
export const roomForFollowers = ({ logBytes }: LogLimits, snapshotBytes: number, diskBytes: number): number =>
  Math.min(patience * logBytes + snapshotBytes, Math.max(leastRoomBytes, diskBytes / 2))

/** The index up to which the log should be dropped now; null while it is within its bounds, or hardly beyond them. */
export const dropUpTo = (log: CompactionView, bounds: LogLimits): LogIndex | null => {
  const limits = { logEntries: bounds.logEntries, logBytes: Math.min(bounds.logBytes, log.roomBytes / 2) }
  // A hundredth more, so that there is one drop per hundredth and not one per entry.
  if (beyond(log, limits, 1.01) <= log.base) return null
  const wanted = beyond(log, limits, 1)
  const forced = Math.max(log.lowestWithin(log.roomBytes), log.isAwaited ? 0 : beyond(log, limits, patience))
  const index = Math.min(Math.max(Math.min(wanted, log.needed), forced), log.checkpointed)
  return index > log.base ? index as LogIndex : null
}

/** The lowest index after which the log is within so many times its bounds. */
const beyond = ({ last, lowestWithin }: CompactionView, { logBytes, logEntries }: LogLimits, times: number): number =>
  Math.max(last - Math.floor(times * logEntries), lowestWithin(times * logBytes))
