/** Helpers for tests in which each build of an adapter's Layer stands for one process. */
import { DistKv } from "@distkv/core"
import { type Context, Effect, Layer, type Scope } from "effect"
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
