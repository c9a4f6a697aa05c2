/** The real 0.4.0 fills a queue, and its workers then share it with ours. Installing it is too slow for the gate. */
import { checkOut, drawPort, end, isFull, readOutput, start, until } from "@distkv/harness"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { assert, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { connect, type DistKv, Op } from "../../src/index.ts"
import { closeAtEnd, makeDirectory, openForTest } from "../Stores.ts"

const backlog = 300

/** `begin` and `fill` end without closing. Each run commits `done/<id>` or `instant/<id>`, with its version. */
const olderProgram = `
import { connect, Op, open, Permanent } from "distkv/promises"
import { setTimeout as sleep } from "node:timers/promises"

const [step, target, port] = process.argv.slice(2)
const kv = step === "work"
  ? await connect({ endpoints: [target] })
  : await open({ dataDir: target, http: port !== undefined && { port: Number(port) } })
const mails = kv.queue("mails", undefined, { backoff: step === "work" ? 10 : "30s" })
const add = (kind, length, options) =>
  mails.addMany(Array.from({ length }, (_, n) => ({ id: kind + "-" + n, data: n, ...options })))
const until = async (holds) => {
  while (!await holds()) await sleep(20)
}
const declare = (run) => kv.cron("report", "* * * * * *", run, { leaseTtl: "5s" })
const hanging = []
const hang = ({ id }) => new Promise(() => hanging.push(id))

if (step === "begin") {
  for (const kind of ["failed", "retried"]) await add(kind, 2)
  await add("remembered", 2, { remember: "1d" })
  await add("lost", 3)
  mails.work(({ id }) => {
    if (id.startsWith("lost")) return hang({ id })
    if (!id.startsWith("remembered")) throw id.startsWith("failed") ? new Permanent("never") : new Error("later")
  }, { concurrency: 3, leaseTtl: "5s" })
  await until(async () => hanging.length === 3 && (await mails.counts()).running === 3)
  process.exit()
} else if (step === "fill") {
  mails.work(hang, { concurrency: 4, leaseTtl: "5s" })
  await until(() => hanging.some((id) => id.startsWith("lost")))
  await add("running", 3)
  declare(hang)
  await until(() => hanging.length === 5)
  await add("waiting", ${backlog})
  await add("delayed", 2, { delay: "15s" })
  await add("late", 1, { delay: "1d" })
  process.exit()
} else if (step === "work") {
  declare(({ commit, id }) => commit(Op.set("instant/" + id, "old")))
  mails.work(async ({ attempt, commit, data, id }) => {
    await sleep(100)
    if (data % 10 === 9 && attempt === 1) throw new Error("once more")
    commit(Op.set("done/" + id, "old"))
  }, { concurrency: 4 })
}
`

const makeIds = (kind: string, length: number): Array<string> => Array.from({ length }, (_, n) => `${kind}-${n}`)

const list = async (kv: DistKv, prefix: string) => (await kv.list({ prefix, limit: 1000 })).entries

const assertAllStates = async (kv: DistKv): Promise<void> => {
  const ready = await list(kv, "queue/mails/ready/")
  const readKind = (kind: string) => ready.filter(({ key }) => key.includes(`/${kind}-`)).map((entry) => entry.json())
  expect(readKind("lost")).toContainEqual(expect.objectContaining({ claimed: true, losses: 1 }))
  expect(readKind("lost")).toContainEqual({ claimed: true, attempts: 1, bytes: expect.any(Number) })
  expect(readKind("running")).toContainEqual(expect.objectContaining({ claimed: true }))
  expect(readKind("retried")).toContainEqual(expect.objectContaining({ cause: expect.stringContaining("later") }))
  const failure = { attempts: 1, cause: expect.stringContaining("never") }
  expect((await kv.queue("mails").failed()).jobs).toMatchObject([failure, failure])
}

const startWorkers = (kv: DistKv): void => {
  kv.cron("report", "* * * * * *", ({ commit, id }) => commit(Op.set(`instant/${id}`, "new")))
  kv.queue<number>("mails", undefined, { backoff: 10 }).work(async ({ attempt, commit, data, id }) => {
    await sleep(100)
    if (data % 10 === 9 && attempt === 1) throw new Error("once more")
    commit(Op.set(`done/${id}`, "new"))
  }, { concurrency: 4 })
}

const assertEachRanOnce = async (kv: DistKv): Promise<void> => {
  const done = await list(kv, "done/")
  const kinds = { failed: 1, retried: 2, lost: 3, running: 3, delayed: 2, waiting: backlog, added: backlog }
  const expected = Object.entries(kinds).flatMap(([kind, count]) => makeIds(`done/${kind}`, count))
  assert.sameMembers(done.map(({ key }) => key), expected)
  assert.isEmpty([...done, ...await list(kv, "instant/")].filter(({ version }) => version > 1))
  for (const kind of ["waiting", "added"]) {
    const versions = new Set(done.filter(({ key }) => key.includes(kind)).map((entry) => entry.text()))
    assert.lengthOf(versions, 2, `both versions have run ${kind} jobs`)
  }
  assert.isEmpty((await list(kv, "queue/")).filter(({ key }) => key.includes("/settled/failed/")))
}

describe.runIf(isFull)("a queue of 0.4.0 drains with its workers and ours", { timeout: 900_000 }, () => {
  let program = ""
  beforeAll(() => {
    const { remove, root } = checkOut("0.4.0")
    writeFileSync(program = join(root, "examples", "older.mjs"), olderProgram)
    return remove
  }, 900_000)

  it.each([["its", undefined], ["our", "0.4.0"], ["our upgraded", "0.5.0"]])(
    "on %s node",
    async (owner, rollbackTo) => {
      const [dataDir, logs, port] = [makeDirectory(), makeDirectory(), await drawPort()]
      const url = `http://127.0.0.1:${port}`
      const startOlder = (step: string, ...args: ReadonlyArray<string>) => {
        const child = start([process.execPath, program, step, ...args], join(logs, step))
        onTestFinished(() => end(child))
        return child
      }
      for (const step of ["begin", "fill"]) await readOutput([process.execPath, program, step, dataDir])
      if (owner === "its") startOlder("serve", dataDir, String(port))
      const kv = owner === "its"
        ? closeAtEnd(await until("its node", 120_000, () => connect({ endpoints: [url], logLevel: "none" })))
        : await openForTest({ dataDir, http: { port }, logLevel: "none" })
      await kv.awaitReady({ timeout: "60s" })
      await assertAllStates(kv)
      const lostRun = (await list(kv, "queue/cron")).find(({ key }) => key.includes("/element/"))!.json() as {
        id: string
      }

      const mails = kv.queue<number>("mails")
      // Version 0.4.0 knows no pause, so this raises the cluster to the next level.
      if (owner === "our upgraded") await kv.queue("other").pause()
      assert.strictEqual((await kv.status()).upgrade?.rollbackTo, rollbackTo)
      assert.isTrue((await mails.add(0, { id: "remembered-0" })).duplicate)
      assert.notInclude(
        [await mails.retry("failed-0"), await mails.drop("failed-1"), await mails.cancel("late-0")],
        false
      )
      await mails.addMany(makeIds("added", backlog).map((id, data) => ({ id, data })))
      const older = startOlder("work", url)
      await until("the older worker's first job", 120_000, async () => (await list(kv, "done/"))[0])
      startWorkers(kv)
      const patiently = { timeout: 300_000, interval: 200 }
      await expect.poll(() => mails.counts(), patiently).toEqual({ waiting: 0, delayed: 0, running: 0, failed: 0 })
      await expect.poll(async () => (await list(kv, "instant/")).length, patiently).toBeGreaterThan(5)
      assert.isNotNull(await kv.get(`instant/${lostRun.id}`))

      // The schedule goes on when the last older process has gone.
      await end(older)
      const after = `instant/${new Date().toISOString()}`
      await until(
        "a later instant",
        120_000,
        async () => (await list(kv, "instant/")).find(({ key }) => key > after),
        200
      )
      await assertEachRanOnce(kv)
    }
  )
})
