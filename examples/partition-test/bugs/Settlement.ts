/** A leader adds pending payments to a total. Bug: it trusts that it still leads when it writes. */
import type { DistKv } from "distkv/promises"
import { explore, type ExploreOptions, type ExploreReport } from "distkv/promises/testing"
import assert from "node:assert"
import { setTimeout as sleep } from "node:timers/promises"

const makeBooks = (kv: DistKv, hasBug: boolean, onError: (error: unknown) => void) => {
  const pending = kv.collection<number>("pending/")
  const settled = kv.collection<number>("settled/")
  const totals = kv.collection<number>("totals/")
  void kv.whileLeader("settlement", async ({ guard, signal }) => {
    while (true) {
      for (const { key, value } of (await pending.list()).entries) {
        const total = (await totals.get("all") ?? 0) + value
        const then = [totals.op.set("all", total), pending.op.delete(key), settled.op.set(key, value)]
        await kv.txn({ if: hasBug ? [] : [guard], then })
      }
      await sleep(2000, undefined, { signal })
    }
  }, { onError })
  return { pending, settled, totals }
}

export const exploreSettlement = (hasBug: boolean, options?: ExploreOptions): Promise<ExploreReport> =>
  explore(({ note }) => ({
    service: (kv) => makeBooks(kv, hasBug, (error) => note(String(error))),
    actions: { pay: ({ pending }, n) => pending.set(String(n), n) },
    verify: async ({ settled, totals }) => {
      const sum = (await settled.list()).entries.reduce((all, { value }) => all + value, 0)
      assert.equal(await totals.get("all") ?? 0, sum)
    }
  }), options)
