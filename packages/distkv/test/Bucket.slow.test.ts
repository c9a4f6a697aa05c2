/** A service with a backup in a folder, and the commands that an operator runs on it. */
import { programFile } from "@distkv/harness"
import { execFile } from "node:child_process"
import { once } from "node:events"
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync
} from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { assert, expect, it, onTestFinished, vi } from "vitest"
import { type DistKv, type NodeOptions, open } from "../src/promises.ts"

const patience = { timeout: 60_000, interval: 50 }

const runCommand = (...args: ReadonlyArray<string>): Promise<{ readonly isOk: boolean; readonly text: string }> =>
  new Promise((resolve) => {
    execFile(
      process.execPath,
      [programFile, ...args],
      { timeout: 60_000 },
      (error, stdout, stderr) => resolve({ isOk: error === null, text: stdout + stderr })
    )
  })

const makeSite = () => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-bucket-"))
  const opened: Array<DistKv> = []
  onTestFinished(async () => {
    await Promise.all(opened.map((kv) => kv.close()))
    rmSync(folder, { recursive: true, force: true })
  })
  mkdirSync(join(folder, "bucket"))
  const start = async (name: string, options: Partial<NodeOptions> = {}): Promise<DistKv> => {
    const kv = await open({ dataDir: join(folder, name), logLevel: "none", ...options })
    opened.push(kv)
    return kv
  }
  return { folder, start, url: pathToFileURL(join(folder, "bucket")).href }
}

const waitForBackup = (kv: DistKv, revision: number): Promise<void> =>
  vi.waitFor(async () => assert.isAtLeast((await kv.status()).backup?.revision ?? 0, revision), patience)

// fails-with: restores-running-queues
it("restore counts the jobs below any prefix, and can pause them and the schedules", async () => {
  const { folder, start, url } = makeSite()
  const kv = await start("data", { backup: url })
  const declare = (store: DistKv) => store.cron("a/b", "0 0 1 1 *", () => {})
  await kv.queue("mails").addMany([{ data: 1 }, { data: 2, delay: "1h" }])
  declare(kv)
  await vi.waitFor(async () => assert.isNotNull(await kv.get("cron/a%2Fb")), patience)
  // The API for Effect has the option `prefix`.
  for (const { key, value } of (await kv.list()).entries) {
    await kv.set(`shop/${key}`, value)
    await kv.set(key.replace(/^queue\//, "jobs:").replace(/^cron/, "jobs:%%cron"), value)
  }
  await waitForBackup(kv, (await kv.set("cron/other", "no schedule")).revision)
  const plain = await runCommand("restore", url, "--data-dir", join(folder, "plain"))
  assert.match(plain.text, /6 jobs wait.* 3 schedules.*--pause-queues/)
  assert.isNull(await (await start("plain")).get("queue/mails/paused"))
  const { text } = await runCommand("restore", url, "--data-dir", join(folder, "copy"), "--pause-queues", "--json")
  assert.include(JSON.parse(text), { waitingJobs: 6, schedules: 3, paused: true })
  const copy = await start("copy")
  const mails = copy.queue("mails")
  const ran = new Promise((resolve) => mails.work(resolve))
  assert.isFalse(await declare(copy).runNow())
  for (const prefix of ["queue/", "shop/queue/", "jobs:"]) {
    for (const name of ["mails", "cron%2Fa%2Fb"]) assert.isNotNull(await copy.get(`${prefix}${name}/paused`))
  }
  assert.include(await mails.counts(), { waiting: 1, running: 0 })
  await mails.resume()
  await ran
})

it("a damaged or missing record is named, leaves nothing behind, and spares the moments before it", async () => {
  const { folder, start, url } = makeSite()
  const kv = await start("data", { backup: url })
  await waitForBackup(kv, 1)
  const revisions: Array<number> = []
  for (const value of ["1", "2", "3", "4"]) {
    revisions.push((await kv.set("a", value)).revision)
    await waitForBackup(kv, revisions.at(-1)!)
  }
  await kv.close()
  const chain = join(folder, "bucket", "chain", "0000000000000")
  const record = readdirSync(chain).sort().at(-2)!
  const bytes = readFileSync(join(chain, record))
  bytes[bytes.length >> 1]! ^= 1
  const restored = join(folder, "restored")

  for (const damage of [() => writeFileSync(join(chain, record), bytes), () => rmSync(join(chain, record))]) {
    damage()
    for (const command of [["verify", url], ["restore", url, "--data-dir", restored]]) {
      const { isOk, text } = await runCommand(...command)
      assert.isFalse(isOk, text)
      assert.include(text, `chain/0000000000000/${record}`)
      assert.isFalse(existsSync(restored))
    }
  }

  const { isOk, text } = await runCommand("restore", url, "--data-dir", restored, "--at-revision", String(revisions[0]))
  assert.isTrue(isOk, text)
  const entry = await (await start("restored")).get("a")
  assert.strictEqual(entry?.text(), "1")
}, 120_000)

it.each([false, true])(
  "a campaign and a live value outlast a node that is declared dead; thread: %s",
  async (thread) => {
    const { folder, start, url } = makeSite()
    const kv = await start("data", { backup: url, ephemeral: true, thread })
    const limits = kv.collection<number>("limits/")
    const live = await limits.live("rate")
    const tokens: Array<number> = []
    const job = kv.whileLeader("job", async ({ signal, token }) => {
      tokens.push(token)
      await once(signal, "abort")
    }, { ttl: "2s" })
    await vi.waitFor(() => assert.isNotEmpty(tokens), patience)
    await waitForBackup(kv, (await limits.set("rate", 1)).revision)
    const { clusterId } = await kv.status()

    await vi.waitFor(
      async () => assert.isTrue((await runCommand("recover", url, "--force-new-cluster")).isOk),
      patience
    )
    await vi.waitFor(async () => {
      await kv.set("b", "")
      assert.notStrictEqual((await kv.status()).clusterId, clusterId)
    }, patience)

    assert.isTrue(existsSync(join(folder, "data", "set-aside")))
    assert.strictEqual(await limits.get("rate"), 1)
    const { revision } = await limits.set("rate", 2)
    await vi.waitFor(() => assert.strictEqual(live.get(), 2), patience)
    await vi.waitFor(() => assert.isAbove(tokens.at(-1)!, revision - 100), patience)
    await kv.close()
    await job
  },
  120_000
)

it("recover takes a named backup back in time, and only that name starts from it", async () => {
  const { start, url } = makeSite()
  const secret = (await runCommand("secret")).text.split("\n")[0]!
  const alone = { bootstrap: true, secret }
  const options = { ...alone, backup: url, backupInterval: 100, ephemeral: true, takeoverAfter: "never" } as const
  const kv = await start("first", { ...options, cluster: "production" })
  await waitForBackup(kv, (await kv.set("a", "right")).revision)
  const at = new Date(Date.now() + 2)
  await vi.waitFor(() => assert.isAbove(Date.now(), at.getTime()), patience)
  const { revision } = await kv.set("a", "wrong")
  await kv.close()

  const { isOk, text } = await runCommand("recover", url, "--at", at.toISOString(), "--force-new-cluster")
  assert.isTrue(isOk, text)
  assert.include(text, `--at-revision ${revision}`)
  await expect(start("staging", { ...options, cluster: "staging", timeout: "20s" })).rejects.toThrow(
    'named "production"'
  )
  const next = await start("next", { ...options, cluster: "production" })
  assert.strictEqual((await next.get("a"))?.text(), "right")
  assert.isAbove((await next.set("a", "")).revision, revision)
}, 120_000)

it("recover says that replicas start without data if the cluster wrote no snapshot", async () => {
  const { folder, start, url } = makeSite()
  const secret = (await runCommand("secret")).text.split("\n")[0]!
  await (await start("data", { backup: url, bootstrap: true, ephemeral: true, secret })).close()
  // Only the first record stays, in which the cluster has claimed the bucket.
  const records = join(folder, "bucket", "chain", "0".repeat(13))
  for (const name of readdirSync(records).sort().slice(1)) rmSync(join(records, name))
  const { isOk, text } = await runCommand("recover", url, "--force-new-cluster")
  assert.isTrue(isOk, text)
  assert.include(text, "wrote no snapshot")
}, 120_000)

it("an old copy of a directory serves while its bucket is missing, and not afterwards", async () => {
  const { folder, start, url } = makeSite()
  const run = async (name: string, writes: number): Promise<void> => {
    const kv = await start(name, { backup: url, settings: { limits: { logEntries: 10 } } })
    const written = await Promise.all(Array.from({ length: writes }, () => kv.set("a", name)))
    if (name === "data") await waitForBackup(kv, written.at(-1)!.revision)
    await kv.close()
  }
  await run("data", 1)
  cpSync(join(folder, "data"), join(folder, "copy"), { recursive: true })
  await run("data", 5)
  renameSync(join(folder, "bucket"), join(folder, "away"))
  await run("copy", 200)
  assert.isTrue(existsSync(join(folder, "copy", "backup.unchecked")))
  renameSync(join(folder, "away"), join(folder, "bucket"))
  await expect(start("copy", { backup: url }).then((kv) => kv.stopped())).rejects.toThrow("is an old copy")
}, 120_000)
