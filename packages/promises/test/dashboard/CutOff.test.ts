/** An action on all jobs reaches those that the page has counted, however long its question stays open. */
import { assert, expect, it } from "vitest"
import { type DistKv, open } from "../../src/index.ts"
import { ask } from "./Calls.ts"

const patiently = { timeout: 60_000 }

/** Reads the queue as its page does, and gives the function that confirms an action on all jobs. */
const showQueue = async (kv: DistKv): Promise<(action: string, state: string) => Promise<number>> => {
  const dashboard = kv.dashboard({ authorize: () => true })
  const { cutOff } = await ask(dashboard, "GET dashboard/queues/queue&name=mails")
  return async (action, state) => {
    let done = 0
    for (let after = cutOff; after !== null;) {
      const step = await ask(dashboard, `POST dashboard/queues/${action}&name=mails&all=${state}&after=${after}`)
      done += step.done
      after = step.next
    }
    return done
  }
}

it.each(["drop", "retry"])("%s leaves the jobs that have failed since", async (action) => {
  await using kv = await open({ memory: true, logLevel: "none" })
  const mails = kv.queue("mails", { attempts: 1 })
  const fail = async (ids: ReadonlyArray<string>, failed: number): Promise<void> => {
    for (const id of ids) await mails.add(null, { id })
    const worker = mails.work(() => assert.fail("no mail server"))
    await expect.poll(() => mails.counts(), patiently).toMatchObject({ failed })
    await worker.close()
  }
  await fail(["a", "b", "c"], 3)
  const confirm = await showQueue(kv)
  await fail(["d", "e"], 5)
  assert.strictEqual(await confirm(action, "failed"), 3)
  for (const id of ["d", "e"]) assert.strictEqual((await mails.get(id))?.state, "failed")
})

it("cancel leaves the jobs that were added or have become due since, over several steps", async () => {
  await using kv = await open({ memory: true })
  const mails = kv.queue("mails")
  await Promise.all(Array.from({ length: 120 }, () => mails.add(null)))
  await mails.add(null, { id: "delayed", delay: "1h" })
  const confirm = await showQueue(kv)
  await mails.add(null, { id: "added" })
  await kv.advanceTime("2h")
  assert.strictEqual(await confirm("cancel", "waiting"), 120)
  for (const id of ["delayed", "added"]) assert.strictEqual((await mails.get(id))?.state, "waiting")
})
