/**
 * Background parts that the users of one service share, such as a lease or a watch. A wrapper has parts of its own,
 * since they make their calls through it.
 */
import { Deferred, Effect, Exit, Scope } from "effect"
import { outsideOfRun } from "../requests/slips/FiberCalls.ts"

interface Shared<Part> {
  readonly scope: Scope.Closeable
  readonly part: Deferred.Deferred<Part>
  users: number
}

/** It is made outside of `acquire`, so that it does not keep each user's `make` in memory. */
const makeLeave =
  <Key, Part>(parts: Map<Key, Shared<Part>>, key: Key, shared: Shared<Part>) => (): Effect.Effect<void> => {
    if (--shared.users > 0) return Effect.void
    parts.delete(key)
    return Scope.close(shared.scope, Exit.void)
  }

/** A part is made for its first user, with that user's logger and clock, and closed with the scope of its last one. */
export class PerStore<Key, Part> {
  private readonly stores = new WeakMap<object, Map<Key, Shared<Part>>>()

  /** `make` must not wait for the store. It is not traced, or it would fill its first user's trace without end. */
  acquire(
    store: object,
    key: Key,
    make: Effect.Effect<Part, never, Scope.Scope>
  ): Effect.Effect<Part, never, Scope.Scope> {
    return Effect.uninterruptible(Effect.suspend(() => {
      const parts = this.stores.get(store) ?? new Map<Key, Shared<Part>>()
      const shared = parts.get(key) ?? { scope: Scope.makeUnsafe(), part: Deferred.makeUnsafe<Part>(), users: 0 }
      this.stores.set(store, parts.set(key, shared))
      const open = shared.users++ > 0
        ? Effect.void
        : Deferred.into(
          Scope.provide(Effect.withTracerEnabled(outsideOfRun(make), false), shared.scope),
          shared.part
        )
      const leave = makeLeave(parts, key, shared)
      return open.pipe(Effect.andThen(Effect.addFinalizer(leave)), Effect.andThen(Deferred.await(shared.part)))
    }))
  }
}
