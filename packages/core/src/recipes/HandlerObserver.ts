/** Lets the simulator see the handlers of jobs, which no call of the store shows. */
import { Context, Effect } from "effect"

export interface ObservedJob {
  readonly data: unknown
  readonly attempt: number
  /** True if the schema has rejected the payload, so that no handler runs. */
  readonly isRejected?: boolean
}

/** Wraps one run of a handler. `queue` is the base of the queue's keys. */
export type ObserveHandler = <A, E, R>(
  queue: string,
  job: ObservedJob,
  run: Effect.Effect<A, E, R>
) => Effect.Effect<A, E, R>

export const HandlerObserver: Context.Reference<ObserveHandler | null> = Context.Reference<ObserveHandler | null>(
  "@distkv/core/HandlerObserver",
  { defaultValue: () => null }
)

/** Outside of a simulation, it returns the handler itself. */
export const observeHandler = <Job extends ObservedJob, Control, R>(
  queue: string,
  handler: (job: Job, control: Control) => Effect.Effect<unknown, unknown, R>
): Effect.Effect<typeof handler> =>
  Effect.map(
    HandlerObserver,
    (observe) =>
      observe === null ? handler : (job, control) => observe(queue, job, Effect.suspend(() => handler(job, control)))
  )

/** Fails with the error of a payload that the worker's schema has rejected. */
export const rejectPayload = <E>(queue: string, job: ObservedJob, error: E): Effect.Effect<never, E> =>
  HandlerObserver.use((observe) =>
    observe?.(queue, { ...job, isRejected: true }, Effect.fail(error)) ?? Effect.fail(error)
  )
