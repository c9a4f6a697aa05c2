/** Job queues. New ids, times and the number of commits differ between runs, so they are not compared. */
import { assert, vi } from "vitest"
import { z } from "zod"
import { Permanent } from "../../src/index.ts"
import { aborted } from "../Stores.ts"
import type { Steps } from "./Step.ts"

export const queueSteps: Steps = {
  jobs: async ({ kv, own, see }) => {
    const queue = kv.queue(own, z.int(), { keepCompleted: "1h" })
    await queue.addMany([1, 2, 3].map((data) => ({ data, id: `é/${data}`, delay: "1h", priority: 4 - data })))
    const { jobs, next } = await queue.list({ state: "delayed", limit: 2 })
    const rest = await queue.list({ state: "delayed", after: next! })
    await see([...jobs, ...rest.jobs].map(({ data, id, priority }) => [id, data, priority]))
    const running = Promise.withResolvers<void>()
    const worker = queue.work(async ({ data, signal }) => {
      if (data === 1) return { data }
      running.resolve()
      return await aborted(signal)
    }, { leaseTtl: "1h" })
    await see(Promise.all([queue.result("é/1"), queue.runNow("é/1")]))
    await queue.pause()
    await see([await queue.runNow("é/2"), await queue.counts()])
    await queue.resume()
    await running.promise
    for (const id of ["é/1", "é/2", "é/3", "none"]) await see((await queue.get(id))?.state)
    await see([await queue.cancel("é/2"), await queue.cancel("é/2", { running: true })])
    await see(queue.result("é/2"))
    await worker.close({ timeout: "60s" })
    await queue.clear()
  },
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
