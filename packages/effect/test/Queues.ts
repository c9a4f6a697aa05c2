/** A queue of strings for tests. A delivery is written as `<value>#<attempt>`. */
import { Deferred, Effect, Fiber, Schedule, Schema } from "effect"
import { PersistedQueue } from "effect/persistence"

interface Options {
  readonly name?: string
  readonly maxAttempts?: number
  /** Default: no delay. */
  readonly retrySchedule?: Schedule.Schedule<unknown, number>
}

export const queueOf = Effect.fnUntraced(function*(
  store: PersistedQueue.PersistedQueueStore["Service"],
  options?: Options
) {
  const { make } = yield* Effect.provideService(PersistedQueue.makeFactory, PersistedQueue.PersistedQueueStore, store)
  const { offer, take } = yield* make({ name: "q", schema: Schema.String, retrySchedule: Schedule.forever, ...options })
  const deliver = <A, E>(handle: (label: string) => Effect.Effect<A, E>) =>
    take((value, { attempts }) => handle(`${value}#${attempts}`))
  const next = deliver(Effect.succeed)
  return {
    store,
    offer,
    take,
    next,
    /** Takes an element and fails. */
    fail: Effect.flip(deliver(Effect.fail)),
    /** Completes all elements that can be taken now. An element of its own marks the end, so it needs no timeout. */
    drain: Effect.gen(function*() {
      yield* offer("end")
      const labels: Array<string> = []
      for (let label = yield* next; label !== "end#1"; label = yield* next) labels.push(label)
      return labels
    }),
    /** Takes an element, and works on it until the test ends the attempt. */
    hold: Effect.gen(function*() {
      const taken = yield* Deferred.make<string>()
      const done = yield* Deferred.make<void>()
      const worker = yield* Effect.forkChild(
        deliver((label) => Effect.andThen(Deferred.succeed(taken, label), Deferred.await(done)))
      )
      return {
        label: yield* Deferred.await(taken),
        complete: Effect.andThen(Deferred.succeed(done, undefined), Fiber.join(worker)),
        interrupt: Fiber.interrupt(worker)
      }
    })
  }
})
