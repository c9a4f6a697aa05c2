/** Cron jobs that run once for all replicas. */
import { describeSchedule, DistKv, InvalidRequest, scheduleCalls } from "@distkv/core/internal/contract"
import { checkWhenRun, identifyStore, outsideOfRun, refuse, withSlipChecks } from "@distkv/core/internal/jobs"
import { DateTime, Effect, Layer, type Scope } from "effect"
import type { Job } from "../JobQueueCalls.ts"
import { startInGroups } from "../worker/DrainGroup.ts"
import { toHandler } from "../worker/EffectHandler.ts"
import { type CronSchedule, makeScheduleControls } from "./Controls.ts"
import { checkSchedule, type CronOptions } from "./Options.ts"
import { startSchedule } from "./Start.ts"

/** One attempt at a scheduled job. Its `id` is the scheduled time in ISO 8601. */
export interface CronRun extends Omit<Job<unknown>, "data"> {
  /** The scheduled time, which is earlier than now after an outage or a retry. */
  readonly scheduledAt: DateTime.Utc
}

const start = <E, R>(
  name: string,
  pattern: string,
  handler: (run: CronRun) => Effect.Effect<unknown, E, R>,
  options?: CronOptions
): Effect.Effect<CronSchedule, InvalidRequest, DistKv | Scope.Scope | R> => {
  const terms = checkSchedule(name, pattern, options)
  if (terms instanceof InvalidRequest) return Effect.fail(terms)
  if (typeof handler !== "function" || Object.prototype.toString.call(handler) === "[object AsyncFunction]") {
    return refuse('the handler must be a function that returns an Effect; for Promises, use "distkv/promises"')
  }
  const run = toHandler(({ data, ...job }: Job<number>) => handler({ ...job, scheduledAt: DateTime.makeUnsafe(data) }))
  return DistKv.use((kv) =>
    Effect.map(
      checkWhenRun(
        identifyStore(kv),
        describeSchedule,
        name,
        outsideOfRun(startInGroups(kv, startSchedule(kv, terms, run)))
      ),
      ({ close }) => ({ ...withSlipChecks(kv, makeScheduleControls(kv, terms), scheduleCalls), close })
    )
  )
}

const layer = <E, R>(
  name: string,
  pattern: string,
  handler: (run: CronRun) => Effect.Effect<unknown, E, R>,
  options?: CronOptions
): Layer.Layer<never, InvalidRequest, DistKv | Exclude<R, Scope.Scope>> =>
  Layer.effectDiscard(start(name, pattern, handler, options))

/** Runs a handler on a cron schedule, in one of the processes that declare the same name. */
export const CronJob = {
  /** Declares the schedule, and works on its jobs until the scope closes. It does not wait for the store. */
  start,
  /** The same, for as long as the Layer lives. */
  layer
} as const
