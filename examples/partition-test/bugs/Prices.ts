/** Each node keeps the prices in memory. Bug: it misses a change between its first read and the start of its watch. */
import type { DistKv } from "distkv/promises"
import { explore, type ExploreOptions, type ExploreReport } from "distkv/promises/testing"
import assert from "node:assert"

const makePrices = async (kv: DistKv, hasBug: boolean) => {
  const stored = kv.collection<number>("prices/")
  const { entries, revision } = await stored.list()
  const cache = new Map(entries.map(({ key, value }) => [key, value]))
  const follow = async (): Promise<void> => {
    for await (const message of stored.watch(hasBug ? {} : { sinceRevision: revision + 1 })) {
      if (message.type !== "Changes") continue
      for (const event of message.events) if (event.type === "Put") cache.set(event.key, event.entry.value)
    }
  }
  void follow()
  return { cache, stored }
}

export const explorePrices = (hasBug: boolean, options?: ExploreOptions): Promise<ExploreReport> =>
  explore(() => ({
    service: (kv) => makePrices(kv, hasBug),
    actions: { change: ({ stored }, n) => stored.set(`article-${n % 3}`, n) },
    verify: async ({ cache, stored }) => {
      for (const { key, value } of (await stored.list()).entries) assert.equal(cache.get(key), value)
    }
  }), options)
