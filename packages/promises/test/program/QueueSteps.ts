/** Job queues. New ids, times and the number of commits differ between runs, so they are not compared. */
import { assert, vi } from "vitest"
import { z } from "zod"
import { Permanent } from "../../src/index.ts"
import type { Steps } from "./Step.ts"

export const queueSteps: Steps = {
  queues: async ({ Op, draw, kv, own, see }) => {
    const queue = kv.queue(own, z.object({ n: z.int() }), { attempts: 2, backoff: 0 })
    await see(queue.add({ n: 0.5 }))
    for (const n of [1, 9]) await see(queue.add({ n }, { id: "a/é%", remember: "1h" }))
    await see(queue.addMany([{ data: { n: -1 }, id: "bad" }, { data: { n: 9 }, id: "late", delay: "1h" }]))
    await kv.txn({ then: await queue.ops({ n: 2 }) })
    await see(queue.counts())
    for (const id of ["late", "late"]) await see(queue.cancel(id))
    const value = draw.value()
    const worker = queue.work(({ attempt, commit, data: { n } }) => {
      commit(Op.set(`${own}${n}/${attempt}`, value))
      if (n < 0) throw new Permanent("negative")
      if (attempt < n) throw new Error("once more")
    }, { concurrency: draw.random.int(1, 4), leaseTtl: "1h" })
    const awaitRest = () =>
      vi.waitFor(
        async () => assert.deepStrictEqual(await queue.counts(), { waiting: 0, delayed: 0, running: 0, failed: 1 }),
        { timeout: 60_000, interval: 10 }
      )
    await awaitRest()
    await see(queue.retry("bad"))
    await awaitRest()
    await worker.close({ timeout: "60s" })
    await worker[Symbol.asyncDispose]()
    await see((await queue.failed({ limit: 5 })).jobs.map(({ attempts, data, id }) => [id, data, attempts]))
    await see((await kv.list({ prefix: own })).entries.map((entry) => [entry.key, entry.value, entry.version]))
    await see([await queue.drop("bad"), await queue.add({ n: 1 }, { id: "a/é%" })])
    await queue.clear()
    assert.isEmpty((await kv.list({ prefix: `queue/${encodeURIComponent(own)}/` })).entries)
  }
}
