/** Effect's `ClusterCron` catches the failure of a run before the storage sees it. So the run itself must record it. */
import { DistKv, Op } from "@distkv/core"
import { defaultQueuePrefix, describeCause, queueAt, segment, stampOf } from "@distkv/jobs/internal"
import { Cause, Clock, DateTime, Effect, Exit } from "effect"
import { CurrentScheduledTime } from "effect/cluster/ClusterCron"
import type { PrefixOption } from "../internal/Keys.ts"

const storeOutcome = Effect.fnUntraced(function*(base: string, exit: Exit.Exit<unknown, unknown>) {
  if (Exit.isFailure(exit) && Cause.hasInterruptsOnly(exit.cause)) return
  const kv = yield* DistKv
  yield* kv.txn({ then: [Op.deleteRange({ prefix: `${base}/` })] })
  if (Exit.isSuccess(exit)) return
  const { element, settled } = queueAt(kv, base)
  const id = DateTime.formatIso(yield* CurrentScheduledTime)
  const stamp = stampOf("failed", yield* Clock.currentTimeMillis)
  const failure = { attempts: 1, cause: describeCause(exit.cause) }
  const kept = JSON.stringify({ id, isCustomId: false, element: id, failure })
  yield* kv.txn({ then: [Op.set(element + id, stamp), Op.set(`${settled}${stamp}/${id}`, kept)] })
})

/**
 * Wraps the `execute` of a `ClusterCron`. While its latest run has failed, the queue `ClusterCron/<name>` has a failed
 * element with the cause, which `distkv queues`, the dashboard and the alerts show. The default prefix is `queue/`.
 */
export const recordCronFailures =
  (name: string, { prefix = defaultQueuePrefix }: PrefixOption = {}) =>
  <A, E, R>(execute: Effect.Effect<A, E, R>): Effect.Effect<A, E, R | DistKv | CurrentScheduledTime> =>
    Effect.onExit(execute, (exit) =>
      Effect.catch(
        storeOutcome(prefix + segment(`ClusterCron/${name}`), exit),
        ({ message }) => Effect.logWarning(`could not record the outcome of ${JSON.stringify(name)}: ${message}`)
      ))
