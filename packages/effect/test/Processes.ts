/** Helpers for tests in which each build of an adapter's Layer stands for one process. */
import { Compacted, DistKv, Revision } from "@distkv/core"
import { withRecipes } from "@distkv/core/internal"
import { type Context, Deferred, Effect, Exit, Layer, Scope, Stream } from "effect"
import type { Store } from "./Stores.ts"

export type Kv = DistKv["Service"]

/** Builds a Layer anew in the test's scope, and returns its service. */
export const build = <I, S, E>(
  service: Context.Key<I, S>,
  layer: Layer.Layer<NoInfer<I>, E>
): Effect.Effect<S, E, Scope.Scope> =>
  Effect.flatMap(Layer.build(Layer.fresh(layer)), (context) => Effect.provide(Effect.service(service), context))

/** An adapter's Layer on this store. */
export const over = <A, E>(kv: Kv, layer: Layer.Layer<A, E, DistKv>): Layer.Layer<A, E> =>
  Layer.provide(layer, Layer.succeed(DistKv, kv))

/** The store, as two processes see it. */
export const connect = (store: Store): Effect.Effect<readonly [kv: Kv, other: Kv], never, Scope.Scope> =>
  Effect.all([build(DistKv, store.layer), build(DistKv, store.other)])

export const keysBelow = (kv: Kv, prefix: string): Effect.Effect<ReadonlyArray<string>> =>
  kv.list({ prefix, keysOnly: true }).pipe(
    Effect.map(({ entries }) => entries.map(({ key }) => key.slice(prefix.length))),
    Effect.orDie
  )

/** Names that a careless mapping to keys would mix up or refuse. */
export const awkwardNames: ReadonlyArray<string> = [
  "",
  "a",
  "a/b",
  "a%2Fb",
  "\ud800",
  "\ud801",
  "é".repeat(2000),
  `${"é".repeat(2000)}.`
]

/** Builds a Layer in a scope of its own, which `stop` closes. */
export const start = <I, S, E>(
  service: Context.Key<I, S>,
  layer: Layer.Layer<NoInfer<I>, E>
): Effect.Effect<readonly [service: S, stop: Effect.Effect<void>], E, Scope.Scope> =>
  Effect.gen(function*() {
    const scope = yield* Scope.fork(yield* Effect.scope)
    return [yield* Scope.provide(build(service, layer), scope), Scope.close(scope, Exit.void)] as const
  })

/** Waits for a condition. It needs the real clock. */
export const until = <A, E, R>(read: Effect.Effect<A, E, R>, holds: (value: A) => boolean): Effect.Effect<A, E, R> =>
  Effect.flatMap(read, (value) => holds(value) ? Effect.succeed(value) : Effect.delay(until(read, holds), 5))

/** A store whose watches miss the changes that `miss` makes, and then fail with `Compacted`. */
export const withGap = (
  kv: Kv
): { readonly kv: Kv; readonly miss: <A, E>(changes: Effect.Effect<A, E>) => Effect.Effect<void, E> } => {
  const gap = Deferred.makeUnsafe<never, Compacted>()
  let isDeaf = false
  const watch: Kv["watch"] = (range, options) =>
    isDeaf
      ? kv.watch(range, options)
      : kv.watch(range, options).pipe(Stream.filter(() => !isDeaf), Stream.interruptWhen(Deferred.await(gap)))
  return {
    kv: withRecipes({ ...kv, watch }),
    miss: (changes) =>
      Effect.gen(function*() {
        isDeaf = true
        yield* changes
        yield* Deferred.fail(gap, new Compacted({ compactRevision: Revision.make(1) }))
      })
  }
}
