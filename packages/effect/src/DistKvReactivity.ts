/** Effect's `Reactivity` across processes: a query reruns when its data changes, whichever process changed it. */
import { DistKv, type ServiceError, type WatchEvent, type WatchMessage, type WatchRange } from "@distkv/core"
import { keepFollowing, keepWatching, outsideOfRun } from "@distkv/core/internal"
import { Context, Deferred, Effect, Layer, type Scope, Stream } from "effect"
import { Reactivity } from "effect/reactivity"
import { randomUUID } from "node:crypto"
import type { PrefixOption } from "./internal/Keys.ts"
import { everything, type Keys, keysIn, orEverything } from "./internal/reactivity/Notice.ts"
import { makeOutbox } from "./internal/reactivity/Outbox.ts"

/**
 * Returns once the watch has started, and fails like a read until then. `handle` gets the events of each revision, or
 * null if some may have been missed.
 */
const subscribe = Effect.fnUntraced(function*(
  range: WatchRange,
  handle: (events: ReadonlyArray<WatchEvent> | null) => Effect.Effect<void>
): Effect.fn.Return<void, ServiceError, DistKv | Scope.Scope> {
  const kv = yield* DistKv
  const started = yield* Deferred.make<void, ServiceError>()
  const deliver = (message: WatchMessage) =>
    handle(message._tag === "Changes" ? message.events : null).pipe(
      Effect.catchDefect((defect) => Effect.logError("a reactivity handler has thrown an error", defect)),
      Effect.andThen(Deferred.succeed(started, undefined))
    )
  const followAgain = keepFollowing(
    kv,
    "the reactivity of queries",
    (recovered) => keepWatching(kv, range, (message) => Effect.andThen(deliver(message), recovered))
  )
  yield* Stream.runForEach(kv.watch(range), deliver).pipe(
    Effect.catch((error) =>
      Deferred.isDoneUnsafe(started) ? followAgain : Effect.asVoid(Deferred.fail(started, error))
    ),
    Effect.catch(({ message }) => Effect.logError(`queries no longer follow changes in distkv: ${message}`)),
    Effect.forkScoped
  )
  yield* Deferred.await(started)
})

/** For data in distkv: invalidates `keys` in this process after each change in the range. Any `Reactivity` will do. */
export const layerWatch = (
  range: WatchRange,
  keys: Reactivity.KeysInput
): Layer.Layer<never, ServiceError, DistKv | Reactivity.Reactivity> =>
  Layer.effectDiscard(
    Reactivity.Reactivity.use((reactivity) =>
      subscribe(range, () => Effect.sync(() => reactivity.invalidateUnsafe(keys)))
    )
  )

/** The invalidations of the enclosing `withBatch`. */
const Batch = Context.Reference<Array<Keys> | null>("@distkv/effect/ReactivityBatch", { defaultValue: () => null })

const make = Effect.fnUntraced(function*(
  key: string
): Effect.fn.Return<Reactivity.Reactivity, ServiceError, DistKv | Scope.Scope> {
  const local = yield* Reactivity.make
  const self = randomUUID()
  // A watch skips no revision, so one entry is enough for all notices.
  yield* subscribe({ key }, (events) => {
    const keys = events?.flatMap((event) => event._tag === "Put" ? keysIn(event.entry.value, self) : [])
    return local.withBatch(Effect.forEach(keys ?? [[everything]], local.invalidate, { discard: true }))
  })
  const send = yield* makeOutbox(yield* DistKv, key, self)
  const invalidate = (keys: Keys) =>
    Batch.use((batch) => {
      if (batch === null) send([keys])
      else batch.push(keys)
      return local.invalidate(keys)
    })
  return {
    ...local,
    invalidate,
    mutation: (keys, effect) => Effect.tap(effect, invalidate(keys)),
    registerUnsafe: (keys, handler) => local.registerUnsafe(orEverything(keys), handler),
    query: (keys, effect) => local.query(orEverything(keys), effect),
    stream: (keys, effect) => local.stream(orEverything(keys), effect),
    withBatch: (effect) =>
      Effect.suspend(() => {
        const batch: Array<Keys> = []
        return local.withBatch(effect).pipe(
          Effect.provideService(Batch, batch),
          Effect.ensuring(Effect.sync(() => send(batch)))
        )
      })
  }
})

/**
 * For data outside distkv: provides a `Reactivity` whose `invalidate` and `mutation` reach all processes with the same
 * prefix (default: `reactivity/`). `invalidateUnsafe` stays within the process.
 */
export const layer = (options?: PrefixOption): Layer.Layer<Reactivity.Reactivity, ServiceError, DistKv> =>
  Layer.effect(Reactivity.Reactivity, outsideOfRun(make(`${options?.prefix ?? "reactivity/"}invalidated`)))
