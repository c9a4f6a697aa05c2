/**
 * Finds the store behind a service, which may be a user's wrapper that is made for each request.
 *
 * Only state that makes no call hangs on this identity, such as turns and warnings. Sums, shared commits, workers'
 * leases and watches stay with the called object, because a wrapper must see its own calls.
 */
import { Context, Effect } from "effect"
import type { DistKv } from "../DistKv.ts"

type Service = DistKv["Service"]

/** The stores of wrappers that were asked, and of each store's own `stopped`, which most wrappers keep. */
const stores = new WeakMap<object, object>()

/** In a fiber with this reference, a store's `status` reports the store, and never ends. */
const Inquiry: Context.Reference<((store: object) => void) | null> = Context.Reference("distkv/StoreInquiry", {
  defaultValue: (): ((store: object) => void) | null => null
})

/** Makes a store known. Its `members` stands for it, as in copies of this package that do not know it. */
export const makeIdentifiable = (kv: Service): Service => {
  // Several stores may be given the same Effect, such as `Effect.never`.
  const stopped = Effect.suspend(() => kv.stopped)
  const status = Effect.withFiber((fiber): Service["status"] => {
    const report = fiber.getRef(Inquiry)
    report?.(kv.members)
    return report === null ? kv.status : Effect.never
  })
  stores.set(stopped, kv.members)
  return { ...kv, status, stopped }
}

/** A wrapper that has replaced both `stopped` and `members` is known only after `learnStore`. */
export const identifyStore = (kv: object): object => {
  const { members = kv, stopped = kv } = kv as { readonly members?: object; readonly stopped?: object }
  return stores.get(kv) ?? stores.get(stopped) ?? members
}

/**
 * Asks a wrapper for its store, by running its `status` for a moment. That makes no call of the store. Its `stopped`
 * would not do, since a wrapper may clean up when that ends.
 */
export const learnStore = (kv: Service): Effect.Effect<void> => {
  if (stores.has(kv) || stores.has(kv.stopped)) return Effect.void
  stores.set(kv, identifyStore(kv))
  // A test's double may lack it.
  if (!Effect.isEffect(kv.status)) return Effect.void
  return Effect.provideService(kv.status, Inquiry, (store) => void stores.set(kv, store)).pipe(
    Effect.withTracerEnabled(false),
    Effect.exit,
    Effect.forkDetach({ startImmediately: true }),
    Effect.map((fiber) => fiber.interruptUnsafe())
  )
}
