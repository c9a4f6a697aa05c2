/** Correct services that refuse calls. A probe that they refuse must not count as a failure to recover. */
import { type DistKv, Guard, Op } from "distkv/promises"
import { explore, type ExploreOptions, type ExploreReport } from "distkv/promises/testing"

type Exploration = (options?: ExploreOptions) => Promise<ExploreReport>

const exploreAction = (act: (kv: DistKv, n: number) => Promise<unknown>): Exploration => (options) =>
  explore(() => ({ service: (kv) => kv, actions: { act } }), options)

export const refusals: Record<string, Exploration> = {
  soldOut: exploreAction((kv) =>
    kv.collection<number>("stock/").update("figs", (left) => {
      if (left === 0) throw new Error("sold out")
      return left - 1
    }, { initial: 7 })
  ),
  rateLimited: exploreAction(async (kv) => {
    if ((await kv.increment("calls", { window: "1m" })).value > 3) throw new Error("too many requests")
  }),
  registered: exploreAction(async (kv, n) => {
    const key = `users/${n % 8}`
    const { succeeded } = await kv.txn({ if: [Guard.absent(key)], then: [Op.set(key, "")] })
    if (!succeeded) throw new Error("already registered")
  })
}
