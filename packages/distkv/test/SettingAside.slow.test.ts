/** Replicas on copies of a voter's directory, over SSH. */
import { drawPort } from "@distkv/harness"
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, it, onTestFinished, vi } from "vitest"
import { type DistKv, type NodeOptions, open } from "../src/promises.ts"

const patience = { timeout: 60_000, interval: 50 }

const startCluster = async () => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-aside-"))
  const opened: Array<DistKv> = []
  onTestFinished(async () => {
    await Promise.all(opened.map((kv) => kv.close()))
    rmSync(folder, { recursive: true, force: true })
  })
  const ports = [await drawPort(), await drawPort(), await drawPort()]
  const start = async (name: string, port = 0, more: Partial<NodeOptions> = {}): Promise<DistKv> => {
    const kv = await open({
      dataDir: join(folder, name),
      peers: ports.map((one) => `127.0.0.1:${one}`),
      secret: "0123456789abcdefghijklmnopqrstuvwxyz",
      raft: { host: "127.0.0.1", port },
      electionTimeout: 500,
      heartbeat: 100,
      logLevel: "none",
      ...more
    })
    opened.push(kv)
    return kv
  }
  const all = await Promise.all(ports.map((port, n) => start(`r${n}`, port)))
  const { leader } = await all[0]!.status()
  const ids = await Promise.all(all.map(async (kv) => (await kv.status()).nodeId))
  const n = ids.findIndex((id) => id !== leader)
  await all[n]!.close()
  cpSync(join(folder, `r${n}`), join(folder, "copy"), { recursive: true })
  const original = await start(`r${n}`, ports[n])
  await original.set("a", "1")
  const readKeptId = (name: string): unknown =>
    JSON.parse(readFileSync(join(folder, name, "set-aside", "identity.json"), "utf8")).nodeId
  return { folder, id: ids[n]!, name: `r${n}`, original, port: ports[n], readKeptId, start }
}

it("a clone of a voter becomes a new replica, and the original keeps its vote", async () => {
  const { folder, id, name, original, readKeptId, start } = await startCluster()
  const clone = await start("copy", 0, { http: { host: "127.0.0.1", port: 0 } })
  assert.notStrictEqual((await clone.status()).nodeId, id)
  assert.strictEqual(readKeptId("copy"), id)
  await clone.set("b", "2")
  assert.strictEqual((await original.get("b"))?.text(), "2")
  assert.strictEqual((await fetch(`${clone.url}/readyz`)).status, 200)
  assert.strictEqual((await original.status()).members.find((one) => one.id === id)?.standing, "voter")
  assert.isFalse(existsSync(join(folder, name, "set-aside")))
}, 120_000)

it("a replica in a thread, whose disk was rolled back, joins anew, also after a crash in the middle", async () => {
  const { folder, id, name, original, port, readKeptId, start } = await startCluster()
  await original.close()
  const again = await start("copy", port, { thread: true })
  assert.strictEqual((await again.get("a"))?.text(), "1")
  assert.strictEqual(readKeptId("copy"), id)
  await vi.waitFor(async () => {
    const { members, nodeId } = await again.status()
    assert.strictEqual(members.find((one) => one.id === nodeId && nodeId !== id)?.standing, "voter")
  }, patience)

  mkdirSync(join(folder, name, "set-aside.unfinished"))
  renameSync(join(folder, name, "identity.json"), join(folder, name, "set-aside.unfinished", "identity.json"))
  assert.strictEqual((await (await start(name)).get("a"))?.text(), "1")
  assert.strictEqual(readKeptId(name), id)
}, 120_000)

const readAll = async (entries: AsyncIterable<{ readonly key: string }>): Promise<void> => {
  for await (const { key } of entries) assert.strictEqual(key, "a")
}

// fails-with: calls-fail-during-replacement
it.each([
  ["a clone", false],
  ["a clone", true],
  ["a rolled-back replica", false],
  ["a rolled-back replica", true]
])("calls wait while %s starts anew (thread: %s)", async (kind, thread) => {
  const { id, original, port, start } = await startCluster()
  if (kind !== "a clone") await original.close()
  const kv = await start("copy", kind === "a clone" ? 0 : port, { thread, awaitReady: false })
  if (kind !== "a clone") {
    // Until it is refused, it sends writes to the leader, and never learns their outcome.
    await vi.waitFor(async () => {
      const { nodeId, refused } = await kv.status()
      assert.isTrue(refused !== null || nodeId !== id)
    }, patience)
  }
  const options = { timeout: "60s" } as const
  const calls: Array<Promise<unknown>> = []
  const failures: Array<string> = []
  const note = (call: Promise<unknown>) => calls.push(call.catch((error) => failures.push(String(error))))
  const revisions: Array<number> = []
  let rounds = 0
  // A round of calls begins in every stage, until the new node is ready.
  await vi.waitFor(async () => {
    const round = rounds++
    const value = new TextEncoder().encode(`${round}`)
    note(kv.set("last", value, options).then(({ revision }) => revisions[round] = revision))
    value.fill(0)
    note(kv.increment("sum", options))
    note(kv.get("a", options).then((entry) => assert.strictEqual(entry?.text(), "1")))
    note(kv.get("a", { ...options, consistency: "stale" }))
    note(kv.modify("modified", (entry) => [0, { value: `${entry?.text() ?? ""}x` }], options))
    note(readAll(kv.entries({ ...options, prefix: "a" })))
    const status = kv.status()
    note(status)
    const { nodeId, ready } = await status
    assert.isTrue(nodeId !== id && ready.leader && ready.applied)
  }, patience)
  await Promise.all(calls)
  assert.deepStrictEqual([...new Set(failures)], [])
  assert.deepStrictEqual(revisions, revisions.toSorted((a, b) => a - b))
  const found = await kv.getMany(["last", "sum", "modified"])
  assert.deepStrictEqual(found.entries.map((one) => one?.text()), [`${rounds - 1}`, `${rounds}`, "x".repeat(rounds)])
}, 120_000)
