/** The twin of `CronJob`. */
import { checkSchedule } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import { invalid, orThrow, toError } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import type { Service } from "./Service.ts"
import { runWorker } from "./Workers.ts"

const loadSchedule = Effect.promise(() => import("../starting/parts/Schedule.ts"))

export const makeCronCall = (kv: Service, runner: Runner): DistKv["cron"] => (name, pattern, f, options) => {
  const terms = orThrow(checkSchedule(name, pattern, options))
  if (typeof f !== "function") throw toError(invalid("the handler must be a function, such as async (run) => …"))
  return runWorker<number>(
    runner,
    { name, prefix: terms.prefix, replace: true },
    ({ data, ...job }) => f({ ...job, scheduledAt: new Date(data) }),
    (handler) => Effect.flatMap(loadSchedule, ({ startSchedule }) => startSchedule(kv, terms, handler))
  )
}
