/** Runs calls and opens streams at the nodes that a chooser picks. */
import { type IdempotencyKey, Spans } from "@distkv/core/internal/contract"
import { Cause, Context, Effect, Exit, Fiber, Option, Scope, Tracer } from "effect"
import type { Attempt, Failure } from "../calls/Link.ts"
import type { Chooser } from "../choice/Chooser.ts"
import type { Job, Probed } from "../choice/Job.ts"
import { CallJob, type Demands } from "./CallJob.ts"
import { traceAttempt } from "./TracedAttempt.ts"

/** A call, apart from its deadline and its caller. */
export interface Request<L> {
  /** Names it in spans. */
  readonly name: string
  readonly send: (link: L, attempt: Attempt) => void
}

/** Runs one call. */
export const runRequest = <L extends Probed, A, E>(
  chooser: Chooser<L>,
  request: Request<L>,
  demands: Demands,
  key: IdempotencyKey | "numbered" | undefined,
  toError: (failure: Failure) => E
): Effect.Effect<A, E> =>
  Effect.callback<A, E>((resume) => {
    const fiber = Fiber.getCurrent()
    const spans = Spans.of(fiber)
    const parent = spans === null ? undefined : Context.getOrUndefined(fiber!.context, Tracer.ParentSpan)
    const trace: Job<L>["trace"] = spans === null
      ? undefined
      : (name, link, attempt) => traceAttempt(spans, parent, name, link.url, attempt)
    const job = new CallJob<L>(
      demands,
      trace === undefined ? request.send : (link, attempt) => request.send(link, trace(request.name, link, attempt)),
      (failure, result) => resume(failure === null ? Effect.succeed(result as A) : Effect.fail(toError(failure))),
      trace
    )
    const call = chooser.start(job, key)
    return Effect.sync(() => chooser.cancel(call))
  })

export interface StreamRequest<L, A> extends Demands {
  /** See `Job.asksAll`. */
  readonly asksAll: boolean
  /** True if the stream cannot continue at another node. */
  readonly isPinned: boolean
  begin(link: L): Effect.Effect<A, Failure, Scope.Scope>
}

/** Opens a stream at the first node that accepts it. It ends with the scope. */
export const openStream = <L extends Probed, A>(
  chooser: Chooser<L>,
  request: StreamRequest<L, A>
): Effect.Effect<readonly [A, L], Failure, Scope.Scope> =>
  Effect.flatMap(Effect.context<Scope.Scope>(), (context) =>
    Effect.callback<readonly [A, L], Failure>((resume) => {
      const fork = Effect.runForkWith(context)
      const send: Job<L>["send"] = (link, attempt, counts) => {
        const scope = Scope.forkUnsafe(Context.get(context, Scope.Scope))
        const count = (change: number) =>
          Effect.sync(() => {
            counts.streams += change
            if (request.isPinned) counts.pinned += change
          })
        attempt.isSent = true
        const opened = Effect.andThen(Effect.acquireRelease(count(1), () => count(-1)), request.begin(link))
        const fiber = fork(Effect.onError(Scope.provide(opened, scope), () => Scope.close(scope, Exit.void)))
        attempt.abandon = () => void fork(Effect.andThen(Fiber.interrupt(fiber), Scope.close(scope, Exit.void)))
        fiber.addObserver((exit) => {
          if (Exit.isSuccess(exit)) return attempt.succeed([exit.value, link])
          const failure = Option.getOrUndefined(Cause.findErrorOption(exit.cause))
          if (failure?._tag === "Unreachable") attempt.lose(failure.message)
          else if (failure !== undefined) attempt.fail(failure)
          else if (Cause.hasDies(exit.cause)) {
            queueMicrotask(() => chooser.cancel(call))
            resume(Effect.failCause(exit.cause))
          }
        })
      }
      const call = chooser.start({
        ...request,
        send,
        done: (failure, result) =>
          resume(failure === null ? Effect.succeed(result as readonly [A, L]) : Effect.fail(failure))
      })
      return Effect.sync(() => chooser.cancel(call))
    }))
