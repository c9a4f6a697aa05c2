/** A leader copies each change into a search index. Bug: it saves its position first, so its successor skips one. */
import type { DistKv } from "distkv/promises"
import { explore, type ExploreOptions, type ExploreReport } from "distkv/promises/testing"
import { setTimeout as sleep } from "node:timers/promises"

const keepIndexing = (kv: DistKv, index: (key: string) => Promise<unknown>, hasBug: boolean): Promise<unknown> =>
  kv.whileLeader("indexer", async ({ signal }) => {
    const sinceRevision = Number((await kv.get("position"))?.text() ?? 1) + 1
    for await (const message of kv.watch({ prefix: "pages/" }, { signal, sinceRevision })) {
      if (message.type !== "Changes") continue
      if (hasBug) await kv.set("position", String(message.revision))
      for (const { key } of message.events) await index(key)
      if (!hasBug) await kv.set("position", String(message.revision))
    }
  })

export const exploreSearchIndex = (hasBug: boolean, options?: ExploreOptions): Promise<ExploreReport> =>
  explore(({ always }) => {
    const indexed = new Set<string>()
    return {
      service: (kv) => {
        void keepIndexing(kv, async (key) => indexed.add(await sleep(10, key)), hasBug)
        return kv
      },
      actions: { publish: (kv, n) => kv.set(`pages/${n}`, "text") },
      verify: async (kv) => {
        for await (const { key } of kv.entries({ prefix: "pages/" })) always(indexed.has(key), `${key} is not indexed`)
      }
    }
  }, options)
