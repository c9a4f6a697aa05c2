/**
 * Finds the store behind a service, which may be a user's wrapper that is made for each request.
 *
 * Only state that makes no call hangs on this identity, such as turns and warnings. Sums, shared commits, workers'
 * leases and watches stay with the called object, because a wrapper must see its own calls.
 */
import { Context, Effect } from "effect"
import type { DistKv } from "../DistKv.ts"

type Stopped = DistKv["Service"]["stopped"]

/** The stores of wrappers that were asked, and of each store's own `stopped`, which most wrappers keep. */
const stores = new WeakMap<object, object>()

/** In a fiber with this reference, a store's `stopped` reports the store, and never ends. */
const Inquiry: Context.Reference<((store: object) => void) | null> = Context.Reference("distkv/StoreInquiry", {
  defaultValue: (): ((store: object) => void) | null => null
})

/** Makes the `stopped` of a store. Its `members` stands for it, as in copies of this package that do not know it. */
export const makeIdentifiable = (stopped: Stopped, members: object): Stopped => {
  const own = Effect.withFiber((fiber): Stopped => {
    const report = fiber.getRef(Inquiry)
    report?.(members)
    return report === null ? stopped : Effect.never
  })
  stores.set(own, members)
  return own
}

/** A wrapper that has replaced both `stopped` and `members` is known only after `learnStore`. */
export const identifyStore = (kv: object): object => {
  const { members = kv, stopped = kv } = kv as { readonly members?: object; readonly stopped?: object }
  return stores.get(kv) ?? stores.get(stopped) ?? members
}

/** Asks a wrapper for its store, by running its `stopped` for a moment. That makes no call of the store. */
export const learnStore = (kv: DistKv["Service"]): Effect.Effect<void> => {
  if (stores.has(kv) || stores.has(kv.stopped)) return Effect.void
  stores.set(kv, identifyStore(kv))
  // A test's double may lack it.
  if (!Effect.isEffect(kv.stopped)) return Effect.void
  return Effect.provideService(kv.stopped, Inquiry, (store) => void stores.set(kv, store)).pipe(
    Effect.withTracerEnabled(false),
    Effect.forkDetach({ startImmediately: true }),
    Effect.map((fiber) => fiber.interruptUnsafe())
  )
}
