/** Starts the two parts of a schedule: the ticker that adds its jobs, and an ordinary worker of their queue. */
import { Effect, Exit, Fiber, Schema, Scope } from "effect"
import type { DistKv } from "../../DistKv.ts"
import { InvalidRequest } from "../../DistKvError.ts"
import { textOf } from "../../formats/JobRecord.ts"
import { makeProcessLease } from "../../recipes/leases/ProcessLease.ts"
import { stopSkipsAt } from "../../TimeSkips.ts"
import { Op } from "../../Txn.ts"
import { checkCloseOptions } from "../Options.ts"
import type { Handler } from "../worker/Attempt.ts"
import { type RunningWorker, startWorker } from "../worker/Worker.ts"
import { locateSchedule } from "./Layout.ts"
import type { ScheduleTerms } from "./Options.ts"
import { Ticker } from "./Ticker.ts"

const decodeInstant = Schema.decodeEffect(Schema.fromJsonString(Schema.DateTimeUtcFromString))

const decode = (payload: Uint8Array): Effect.Effect<number, string> =>
  Effect.mapBoth(decodeInstant(textOf(payload)), {
    onFailure: () => "the payload of a schedule's job must be an instant in ISO 8601",
    onSuccess: ({ epochMilliseconds }) => epochMilliseconds
  })

/** The handler's `data` is the instant, in milliseconds since 1970. */
export const startSchedule = Effect.fnUntraced(function*<R>(
  kv: DistKv["Service"],
  { declaration, prefix, queue: terms, work }: ScheduleTerms,
  handler: Handler<number, R>
): Effect.fn.Return<RunningWorker, never, Scope.Scope | R> {
  const schedule = locateSchedule(kv, prefix, declaration.name)
  // This scope closes after the worker, since revoking a lease may have to wait for the store.
  const scope = yield* Scope.fork(yield* Effect.scope)
  const lease = yield* Scope.provide(Effect.withTracerEnabled(makeProcessLease(kv, work.leaseTtl), false), scope)
  const worker = yield* startWorker({ queue: schedule.queue, decode, terms }, (job, whyStopped) => {
    job.commit(Op.set(schedule.succeeded, job.id))
    return handler(job, whyStopped)
  }, work)
  const ticker = new Ticker(schedule, declaration, lease)
  const ticking = yield* Effect.forkScoped(Effect.raceFirst(stopSkipsAt(ticker, ticker.run()), kv.stopped))
  return {
    ...worker,
    close: (options) => {
      const checked = checkCloseOptions(options)
      return checked instanceof InvalidRequest ? Effect.fail(checked) : Fiber.interrupt(ticking).pipe(
        Effect.andThen(worker.close(checked)),
        Effect.andThen(Effect.suspend(() => Scope.close(scope, Exit.void)))
      )
    }
  }
}, Effect.uninterruptible)
