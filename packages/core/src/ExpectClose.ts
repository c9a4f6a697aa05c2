/** Lets code that only has a `DistKv` service tell the node behind it that a close is coming. */
import { Effect } from "effect"

/** It is a property, so that a wrapper such as `{ ...kv, set }` keeps it. It makes no call that could bypass one. */
const key = Symbol.for("@distkv/core/ExpectClose")

/** Attaches `NodeCalls.expectClose` to a service whose node runs in this process, in any thread. */
export const addExpectClose = (service: object, expectClose: Effect.Effect<void>): void => {
  Object.assign(service, { [key]: expectClose })
}

/** It does nothing for a remote client. */
export const expectCloseOf = (service: object): Effect.Effect<void> => Reflect.get(service, key) ?? Effect.void
