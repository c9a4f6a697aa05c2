/** Job queues, with a job in each state, and with workers that were killed. */
import { Op, Permanent } from "@distkv/promises"
import assert from "node:assert/strict"
import { endLeases, farMs, listNames, type Part, type Site, type Subject, waitFor } from "../Subject.ts"

const openQueue = async (site: Site, name: string) =>
  (await site.connect()).queue<string>(name, undefined, {
    backoff: farMs,
    maxBackoff: farMs,
    keepFailed: farMs,
    ...site.has("0.5.0") && { keepCompleted: farMs }
  })

/** Each part's process is killed with this job. The queue has a lease of its own, because its time differs. */
const loseJob = async (site: Site, part: Part): Promise<void> => {
  const queue = await openQueue(site, "lost")
  if (part === "state") await queue.add("lost", { id: "lost" })
  await endLeases(site, "queue/lost/claim/")
  await new Promise((taken) => queue.work(() => new Promise(() => taken(null)), { leaseTtl: farMs - 1000 }))
}

/** From 0.5.0 on: a paused queue with priorities. */
const writePaused = async (site: Site, part: Part): Promise<void> => {
  const queue = await openQueue(site, `paused-${part}`)
  await queue.pause()
  await queue.addMany([5, 3, 1].map((priority) => ({ data: String(priority), priority, attempts: 2 })))
}

/** Works until the queue is empty, and returns the data and the attempt of each run. */
const drain = async (site: Site, name: string): Promise<Array<string>> => {
  const queue = await openQueue(site, name)
  const runs: Array<string> = []
  await using _ = queue.work(({ attempt, data }) => void runs.push(`${data} ${attempt}`))
  await waitFor(`the end of ${name}`, async () => Object.values(await queue.counts()).every((count) => count === 0))
  return runs
}

const checkPaused = async (site: Site, part: Part): Promise<void> => {
  assert.deepEqual(await listNames(site, `queue/paused-${part}/paused`), [""])
  await (await openQueue(site, `paused-${part}`)).resume()
  assert.deepEqual(await drain(site, `paused-${part}`), ["1 1", "3 1", "5 1"])
}

export const subject: Subject = {
  write: async (site, part) => {
    const mails = await openQueue(site, `mails-${part}`)
    await mails.add("completed", { id: "completed", remember: farMs })
    for (const id of ["failed", "retried", "running"]) await mails.add(id, { id })
    await new Promise((taken) =>
      mails.work(({ commit, id }) => {
        if (id === "running") return new Promise(() => taken(null))
        if (id !== "completed") throw id === "failed" ? new Permanent("never") : new Error("later")
        commit(Op.set(`mailed/${part}`, ""))
        return "sent"
      }, { leaseTtl: farMs })
    )
    await mails.addMany([{ id: "waiting", data: "waiting" }, { id: "delayed", data: "delayed", delay: farMs }])
    await (await site.connect()).txn({ then: await mails.ops("from a txn") })
    if (site.has("0.5.0")) await writePaused(site, part)
    await loseJob(site, part)
  },

  check: async (site, part) => {
    const mails = await openQueue(site, `mails-${part}`)
    const running = site.isRestored ? 0 : 1
    // A backoff is drawn, so it may be over after five years. From here on, this job is due on any day.
    await mails.runNow("retried")
    assert.deepEqual(await mails.counts(), { waiting: 4 - running, delayed: 1, running, failed: 1 })
    assert.match((await mails.failed()).jobs[0]!.cause!, /never/)
    assert.match((await mails.get("retried"))!.cause!, /later/)
    assert.equal((await mails.add("again", { id: "completed" })).duplicate, true)
    assert.deepEqual(await listNames(site, `mailed/${part}`), [""])
    if (site.has("0.5.0")) assert.equal(await mails.result("completed"), "sent")
    assert.deepEqual([await mails.retry("failed"), await mails.runNow("delayed")], [true, true])
    await endLeases(site, `queue/mails-${part}/claim/`)
    // A lost run uses no attempt.
    const runs = ["delayed 1", "failed 1", "from a txn 1", "retried 2", "running 1", "waiting 1"]
    assert.deepEqual((await drain(site, `mails-${part}`)).toSorted(), runs)
    if (site.has("0.5.0")) await checkPaused(site, part)
    if (part === "state") return
    await endLeases(site, "queue/lost/claim/")
    // A suspect's lost run uses one. Version 0.4.0 made a job a suspect at its first loss, and not at its second.
    assert.deepEqual(await drain(site, "lost"), [site.has("0.5.0") ? "lost 1" : "lost 2"])
  }
}
