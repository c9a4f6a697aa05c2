/**
 * Checks the revision at which a consumer resumes a watch. A revision that this cluster has not reached is one of
 * another cluster, for example from before a restore. The watch would stay silent until the numbers happen to meet.
 */
import { Effect } from "effect"
import type { ServedWatch } from "../DirectCalls.ts"
import type { DistKv, WatchRange } from "../DistKv.ts"
import { Compacted, type ReadError } from "../DistKvError.ts"
import type { Revision } from "../domain/Position.ts"

/** `compactRevision` is the cluster's revision. The remedy is the same as after a compaction. */
class ForeignRevision extends Compacted {
  override get message(): string {
    return `the stream was resumed beyond revision ${this.compactRevision}, the latest of this cluster, ` +
      "so it began in another cluster: watch again from the present entries"
  }
}

/** The store's revision, by a linearizable read. The caller may have no rights outside its range. */
export const readRevision = (
  reads: Pick<DistKv["Service"], "list">,
  { from, key, prefix = key, to }: WatchRange,
  timeout: number | undefined
): Effect.Effect<Revision, ReadError> =>
  Effect.map(reads.list({ prefix, from, to, limit: 1, keysOnly: true, timeout }), ({ revision }) => revision)

/** A node that only lags behind waits and does not refuse. */
export const checkResumePoint = (
  reads: Pick<DistKv["Service"], "list">,
  range: WatchRange,
  { resumedAt, timeout }: ServedWatch
): Effect.Effect<void, Compacted | ReadError> =>
  resumedAt === undefined ? Effect.void : Effect.flatMap(
    readRevision(reads, range, timeout),
    (revision) => revision < resumedAt ? Effect.fail(new ForeignRevision({ compactRevision: revision })) : Effect.void
  )
