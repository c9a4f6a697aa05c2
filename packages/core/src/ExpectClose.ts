/** Lets code that only has a `DistKv` service tell the node behind it that a close is coming. */
import { Effect } from "effect"

/** `NodeCalls.expectClose` for each service whose node runs in this process, in any thread. */
export const expectCloseByService: WeakMap<object, Effect.Effect<void>> = new WeakMap()

/** It does nothing for a remote client. */
export const expectCloseOf = (service: object): Effect.Effect<void> => expectCloseByService.get(service) ?? Effect.void
