/** The twin of `CronJob`. */
import { describeSchedule, identifyStore, scheduleCalls } from "@distkv/core/internal/contract"
import { checkSchedule, makeScheduleControls } from "@distkv/jobs/internal"
import { Effect } from "effect"
import type { CronRun } from "../api/Cron.ts"
import type { DistKv } from "../api/DistKv.ts"
import type { Job } from "../api/Queue.ts"
import { invalid, orThrow, toError } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import { type Service, withoutOptions } from "./Service.ts"
import { checkCall, withSlipChecks } from "./SlipChecks.ts"
import { runWorker } from "./Workers.ts"

const loadSchedule = Effect.promise(() => import("../starting/parts/Schedule.ts"))

/** It leaves the job's signal unread, because only a handler that never read it may complete late. */
const toRun = (job: Job<number>): CronRun => ({
  id: job.id,
  attempt: job.attempt,
  scheduledAt: new Date(job.data),
  commit: job.commit,
  get signal() {
    return job.signal
  }
})

export const makeCronCall = (kv: Service, runner: Runner): DistKv["cron"] => (name, pattern, f, options) => {
  const terms = orThrow(checkSchedule(name, pattern, options))
  if (typeof f !== "function") throw toError(invalid("the handler must be a function, such as async (run) => …"))
  const refusal = checkCall(identifyStore(kv), describeSchedule)
  if (refusal !== undefined) throw refusal
  const worker = runWorker<number>(
    runner,
    { name, prefix: terms.prefix, replace: true },
    (job) => f(toRun(job)),
    (handler) => Effect.flatMap(loadSchedule, ({ startSchedule }) => startSchedule(kv, terms, handler))
  )
  const { pause, resume, runNow } = makeScheduleControls(kv, terms)
  return withSlipChecks<ReturnType<DistKv["cron"]>>(kv, scheduleCalls, {
    ...worker,
    runNow: (given) => runner.call("write", given, withoutOptions(runNow)),
    pause: (given) => runner.call("write", given, withoutOptions(pause)),
    resume: (given) => runner.call("write", given, withoutOptions(resume))
  })
}
