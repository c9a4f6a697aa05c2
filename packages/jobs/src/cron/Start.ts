/** Starts the two parts of a schedule: the ticker that adds its jobs, and an ordinary worker of their queue. */
import { type DistKv, InvalidRequest, Op, type ServiceError, warnSparingly } from "@distkv/core/internal/contract"
import { acquireSharedLease, textOf, untilAvailable } from "@distkv/core/internal/jobs"
import { Effect, Exit, Fiber, Schema, Scope } from "effect"
import { checkCloseOptions } from "../Options.ts"
import type { Handler } from "../worker/Attempt.ts"
import { type RunningWorker, startWorker } from "../worker/Worker.ts"
import { locateSchedule, type StoredSchedule } from "./Layout.ts"
import type { ScheduleTerms } from "./Options.ts"
import { OwnDeclaration } from "./OwnDeclaration.ts"
import { Ticker } from "./Ticker.ts"
import { acquireWakeups } from "./Wakeups.ts"

/** How long closing waits for the store to delete the declaration. The attempts then go on in the background. */
const withdrawMs = 2000
const pauseAfterRefusalMs = 30_000

const decodeInstant = Schema.decodeEffect(Schema.fromJsonString(Schema.DateTimeUtcFromString))

const decode = (payload: Uint8Array): Effect.Effect<number, string> =>
  Effect.mapBoth(decodeInstant(textOf(payload)), {
    onFailure: () => "the payload of a schedule's job must be an instant in ISO 8601",
    onSuccess: ({ epochMilliseconds }) => epochMilliseconds
  })

/** It tries until the store stops, because the handle's other workers may keep the declaration's lease alive. */
const keepWithdrawing = ({ name, queue: { kv } }: StoredSchedule, own: OwnDeclaration): Effect.Effect<unknown> => {
  const report = ({ message }: ServiceError): Effect.Effect<void> =>
    warnSparingly(kv, "withdrawal", `the closed schedule ${JSON.stringify(name)} may still be declared: ${message}`)
  const attempts = untilAvailable(kv, own.withdraw()).pipe(
    Effect.tapError((error) => Effect.andThen(report(error), Effect.sleep(pauseAfterRefusalMs))),
    Effect.eventually
  )
  return Effect.withTracerEnabled(Effect.raceFirst(Effect.exit(kv.stopped), attempts), false)
}

/** The handler's `data` is the instant, in milliseconds since 1970. */
export const startSchedule: <R>(
  kv: DistKv["Service"],
  terms: ScheduleTerms,
  handler: Handler<number, R>
) => Effect.Effect<RunningWorker, never, Scope.Scope | R> = Effect.fnUntraced(function*<R>(
  kv: DistKv["Service"],
  { declaration, prefix, queue: terms, work }: ScheduleTerms,
  handler: Handler<number, R>
): Effect.fn.Return<RunningWorker, never, Scope.Scope | R> {
  const schedule = locateSchedule(kv, prefix, declaration.name)
  // This scope closes after the worker, since revoking a lease may have to wait for the store.
  const scope = yield* Scope.fork(yield* Effect.scope)
  const lease = yield* Scope.provide(acquireSharedLease(kv, work.leaseTtl), scope)
  const own = new OwnDeclaration(schedule, declaration, lease)
  const wakeups = yield* Scope.provide(acquireWakeups(kv), scope)
  const worker = yield* startWorker({ queue: schedule.queue, prefix, decode, terms }, (job, control) => {
    job.commit(Op.set(schedule.succeeded, job.id))
    return handler(job, control)
  }, work)
  const context = yield* Effect.context()
  const ticker = new Ticker(schedule, own, wakeups, context)
  let leaving: Fiber.Fiber<unknown> | undefined
  // The declaration is withdrawn while the worker closes, so that their waits for the store do not add up.
  const leave = (): Effect.Effect<unknown> =>
    leaving !== undefined ? Effect.void : ticker.stop().pipe(
      Effect.andThen(() => Effect.forkDetach(keepWithdrawing(schedule, own))),
      Effect.flatMap((withdrawal) => Effect.timeoutOption(Fiber.await(withdrawal), withdrawMs)),
      Effect.forkDetach({ startImmediately: true }),
      Effect.flatMap((fiber) => Scope.addFinalizer(scope, Fiber.await(leaving = fiber))),
      Effect.uninterruptible
    )
  yield* Effect.addFinalizer(leave)
  return {
    ...worker,
    drain: Effect.suspend(() => {
      ticker.setTicking(false)
      return worker.drain
    }),
    resume: Effect.suspend(() => {
      ticker.setTicking(true)
      return worker.resume
    }),
    close: (options) => {
      const checked = checkCloseOptions(options)
      return checked instanceof InvalidRequest ? Effect.fail(checked) : Effect.suspend(leave).pipe(
        Effect.andThen(worker.close(checked)),
        Effect.andThen(Effect.suspend(() => Scope.close(scope, Exit.void)))
      )
    }
  }
}, Effect.uninterruptible)
