/** Times to live on real nodes: when very many keys end at once, after a downtime, and after a restore. */
import { drawPort, programFile, readOutput } from "@distkv/harness"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { assert, it, onTestFinished } from "vitest"
import { type DistKv, type NodeOptions, Op, open } from "../src/promises.ts"

const count = 100_000
const patient = { timeout: "60s" } as const
/** A time to live is lengthened by 100 ms, and each change of the leader may add 250 ms. */
const errorMs = 1000

const makeSite = () => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-expiry-"))
  const opened: Array<DistKv> = []
  const closeAll = async (): Promise<void> => void await Promise.all(opened.splice(0).map((kv) => kv.close()))
  onTestFinished(async () => {
    await closeAll()
    rmSync(folder, { recursive: true, force: true })
  })
  const start = async (name: string, options: Partial<NodeOptions> = {}): Promise<DistKv> => {
    const kv = await open({ dataDir: join(folder, name), logLevel: "none", ...patient, ...options })
    opened.push(kv)
    return kv
  }
  return { closeAll, folder, start }
}

/** Returns a function that starts the same three replicas each time. */
const planCluster = async ({ start }: ReturnType<typeof makeSite>): Promise<() => Promise<Array<DistKv>>> => {
  const ports = [await drawPort(), await drawPort(), await drawPort()]
  const shared = { peers: ports.map((port) => `127.0.0.1:${port}`), expect: 3, secret: "s".repeat(32) }
  return () => Promise.all(ports.map((port) => start(`${port}`, { ...shared, raft: { host: "127.0.0.1", port } })))
}

/** Gives all keys the same end, or on a slow machine the earliest possible. Returns when the last one has ended. */
const setKeys = async (kv: DistKv, lifeMs: number): Promise<number> => {
  await kv.set("other", "stays")
  const plannedAt = performance.now() + lifeMs
  let endsAt = plannedAt
  for (let first = 0; first < count; first += 1000) {
    const ttl = Math.max(1, Math.round(plannedAt - performance.now()))
    await kv.txn({ then: Array.from({ length: 1000 }, (_, i) => Op.set(`codes/${first + i}`, "493817", { ttl })) })
    endsAt = Math.max(endsAt, performance.now() + ttl)
  }
  return endsAt
}

/** Reads until the last key is deleted. Returns how many rounds were served before that. */
const readWhileKeysEnd = async (nodes: ReadonlyArray<DistKv>): Promise<number> => {
  for (let round = 0;; round++) {
    const kv = nodes[round % nodes.length]!
    const [linearizable, stale, guarded] = [0, 1, 2].map((i) => `codes/${count - 1 - (3 * round + i) % count}`)
    assert.isNull(await kv.get(linearizable!))
    assert.isNull(await kv.get(stale!, { consistency: "stale" }))
    assert.isFalse((await kv.delete(guarded!)).deleted)
    const other = await kv.get("other")
    assert.strictEqual(other?.text(), "stays")
    const stored = await kv.list({ prefix: "codes/", limit: 1, atRevision: other!.revision })
    if (stored.entries.length === 0) return round
  }
}

it.each(["while the cluster runs", "during a downtime"])(
  "no call sees one of 100,000 keys that end %s",
  async (when) => {
    const site = makeSite()
    const startAll = await planCluster(site)
    let nodes = await startAll()
    const endsAt = await setKeys(nodes[0]!, 25_000)
    const isDown = when === "during a downtime"
    if (isDown) await site.closeAll()
    await sleep(Math.max(0, endsAt + (isDown ? errorMs : 150) - performance.now()))
    if (isDown) nodes = await startAll()
    assert.isAbove(await readWhileKeysEnd(nodes), 2, "calls are served while ended keys wait for their deletion")
  },
  300_000
)

it("restore counts the age of a backup that has its time, unless it is told to keep the TTLs", async () => {
  const { closeAll, folder, start } = makeSite()
  const run = (...args: ReadonlyArray<string>): Promise<string> =>
    readOutput([process.execPath, programFile, ...args], { cwd: folder })
  const lifeMs = 15_000
  let endsAt = 0
  for (const [name, countDowntime] of [["timed", true], ["untimed", false]] as const) {
    const kv = await start(name, { countDowntime })
    await kv.txn({ then: [Op.set("code", "", { ttl: lifeMs }), Op.set("token", "", { ttl: "1h" })] })
    await run("backup", `${name}.backup`, "--data-dir", name)
    await closeAll()
    if (name === "timed") endsAt = performance.now() + lifeMs + errorMs
  }
  await sleep(Math.max(0, endsAt - performance.now()))
  const cases = [
    [["timed.backup"], /Of 2 keys with a TTL, 1 ended/, ["token"]],
    [["timed.backup", "--keep-ttls"], /With --keep-ttls its age is not counted for 2 keys/, ["code", "token"]],
    [["untimed.backup"], /does not record its time/, ["code", "token"]]
  ] as const
  for (const [i, [args, text, keys]] of cases.entries()) {
    assert.match(await run("restore", ...args, "--data-dir", `copy${i}`), text)
    assert.deepStrictEqual((await (await start(`copy${i}`)).list()).entries.map(({ key }) => key), [...keys])
  }
}, 120_000)
