/** A schedule pays interest each midnight. Bug: a run that has lost its node is repeated, and pays again. */
import { Op } from "distkv/promises"
import { explore, type ExploreOptions, type ExploreReport } from "distkv/promises/testing"

export const exploreInterest = (hasBug: boolean, options?: ExploreOptions): Promise<ExploreReport> =>
  explore(({ always, sometimes }) => ({
    service: (kv) => {
      kv.cron("interest", "0 0 * * *", async ({ commit }) => {
        if (hasBug) await kv.increment("interest", { by: 5 })
        else commit(Op.increment("interest", { by: 5 }))
      }, { timeZone: "UTC" })
      return { read: async (): Promise<number> => Number((await kv.get("interest"))?.text() ?? 0) }
    },
    actions: { read: (account) => account.read() },
    verify: async (account) => {
      const interest = await account.read()
      sometimes(interest === 5, "interest was paid")
      always(interest <= 5, `one day has brought ${interest} of interest`)
    }
  }), options)
