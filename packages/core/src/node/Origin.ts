/** The revision at which a new cluster begins, by this machine's clock. */
import { Clock, Effect, Random } from "effect"
import { chooseFirstRevision } from "../domain/order/FirstRevision.ts"
import type { Revision } from "../domain/Position.ts"

export const chooseOrigin = Effect.fnUntraced(function*(least: number): Effect.fn.Return<Revision> {
  const first = chooseFirstRevision({ nowMs: yield* Clock.currentTimeMillis, chance: yield* Random.next })
  if (first.isClockBehind) {
    yield* Effect.logWarning(
      "this machine's clock is before 2026, so a new cluster may begin below the revisions of an earlier one: set the " +
        "clock, and reset resources that keep fencing tokens"
    )
  }
  return Math.max(first.revision, least) as Revision
})
