/**
 * Deletes finished workflows, runs of cron jobs and settled queue elements when they are old. This ends their
 * deduplication: a workflow that is started again after its deletion runs again.
 *
 * ```ts
 * const Retention = DistKvRetention.layer({ keep: "30 days" })
 * ```
 */
import { DistKv, type DurationInput, InvalidRequest } from "@distkv/core"
import { makeProcessLease, millisOf } from "@distkv/core/internal"
import { defaultQueuePrefix } from "@distkv/jobs/internal"
import { Clock, Duration, Effect, Layer } from "effect"
import { layoutFor } from "./cluster/Options.ts"
import { makeRecords } from "./cluster/Records.ts"
import { cleanup } from "./internal/queue/Cleanup.ts"
import { serve } from "./retention/Duty.ts"
import { sweep } from "./retention/Sweep.ts"

/** The options of retention. */
export interface Options {
  /** How long a run is kept after its last message, at least 30 s, and an element after it was settled. */
  readonly keep: DurationInput
  /** How long failed queue elements are kept; `Infinity` for ever. Default: `keep`. */
  readonly keepFailedElements?: DurationInput | undefined
  /** The pause between two passes. Default: 1 minute. */
  readonly interval?: DurationInput | undefined
  /** The `prefix` of `DistKvCluster.layer`, or null to leave workflows and cron jobs alone. Default: `cluster/`. */
  readonly clusterPrefix?: string | null | undefined
  /** The `prefix` of `DistKvPersistedQueue.layer`, or null to leave plain queues alone. Default: `queue/`. */
  readonly queuePrefix?: string | null | undefined
}

/** Effect's engine remembers a run's deferreds for up to 20 s after its last message. A new run must not see them. */
const leastKeepMs = 30_000
/** Another process takes over this long after the one that deletes is lost. */
const leaseTtl = "10 seconds"

const checkMillis = (name: string, input: DurationInput, isValid: (ms: number) => boolean) => {
  const ms = millisOf(input)
  return isValid(ms)
    ? Effect.succeed(ms)
    : Effect.fail(new InvalidRequest({ message: `${name} must be a positive duration, such as "10 minutes"` }))
}

const start = Effect.fnUntraced(function*(options: Options) {
  const { clusterPrefix = "cluster/", interval = "1 minute", keep, keepFailedElements = keep } = options
  const { queuePrefix = defaultQueuePrefix } = options
  const keepMs = yield* checkMillis("keep", keep, (ms) => ms > 0)
  const keepFailedMs = yield* checkMillis("keepFailedElements", keepFailedElements, (ms) => ms > 0)
  const intervalMs = yield* checkMillis("interval", interval, (ms) => ms > 0 && ms < Infinity)
  const keys = clusterPrefix === null ? null : yield* layoutFor({ prefix: clusterPrefix })
  const kv = yield* DistKv
  const lease = yield* makeProcessLease(kv, leaseTtl)
  if (keys !== null) {
    const records = makeRecords(kv, keys)
    const unsaved = new Map<string, string>()
    yield* Effect.forkScoped(serve(kv, lease, {
      key: keys.sweeper,
      intervalMs,
      purpose: "delete finished workflows and cron runs",
      work: (owned) =>
        Effect.flatMap(
          Clock.currentTimeMillis,
          (now) =>
            sweep({
              records,
              queuePrefix,
              now,
              cutoff: now - Math.max(keepMs, leastKeepMs),
              failedCutoff: now - keepFailedMs
            }, { owned, unsaved })
        )
    }))
  }
  if (queuePrefix === null) return
  const times = { timeToLive: Duration.millis(keepMs), failedTimeToLive: Duration.millis(keepFailedMs) }
  yield* Effect.forkScoped(serve(kv, lease, {
    // No queue has this name: `%` is escaped, and a hash is longer.
    key: `${queuePrefix}%%retention`,
    intervalMs,
    purpose: "delete settled queue elements",
    work: () => cleanup(kv, queuePrefix, times)
  }))
})

/**
 * Deletes in the background. Provide it in any number of processes, with the same options: one of them does the work.
 * A workflow is deleted as a whole, and only if it, its parents and its children have finished. Its elements of a
 * `DurableQueue` are part of it: they stay with `clusterPrefix: null`, and go with it with `queuePrefix: null`.
 */
export const layer = (options: Options): Layer.Layer<never, InvalidRequest, DistKv> =>
  Layer.effectDiscard(start(options))
