/**
 * How long the last record of a chain has been the last, by this node's own clock. Wall clocks do not matter.
 *
 * Invariant: it never counts more than the time since that record was first seen. Time in which this node did not look,
 * as when all machines were paused, hardly counts, so that the cluster gets its chance to write.
 */
import type { Bucket } from "@distkv/core/internal/backup"
import type { Link } from "./chain/Record.ts"

/** How often a waiting node reads the chain, in milliseconds. */
export const lookEveryMs = 500
/** A leader that has nothing to append looks this often whether another has. */
export const idleLookMs = 5000
const longestStepMs = 3000

export class Silence {
  private seen = { number: -1, at: 0 }
  private ms = 0

  /** `before` and `after` are the times around the read that has returned `tail`. */
  note(tail: Link, before: number, after: number): number {
    if (tail.number !== this.seen.number) this.ms = 0
    else this.ms += Math.max(0, Math.min(longestStepMs, before - this.seen.at))
    this.seen = { number: tail.number, at: tail.number === this.seen.number ? before : after }
    return this.ms
  }
}

/** The silence after which the cluster of an open chain has stopped serving; null unless both sides have agreed. */
export const findTakeoverMs = (tail: Link, ownMs: number | null): number | null =>
  ownMs === null || tail.takeoverMs === null ? null : Math.max(ownMs, tail.takeoverMs)

export const describeRecovery = ({ commandPrefix = "", url }: Bucket): string =>
  `run: ${commandPrefix}distkv recover ${url} --force-new-cluster`

export const howToDeclareDead = (bucket: Bucket): string =>
  `If it is gone for good, and you accept the loss of the writes that the backup lacks, ${describeRecovery(bucket)}`
