/** Programs of the fifth release that need their own process: for `distkv/register`, and for signals. */
import { drawPort } from "@distkv/harness"
import { open } from "@distkv/promises"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, assert, expect, it, onTestFinished } from "vitest"
import { eventually } from "./Store.ts"

const host = "127.0.0.1"
const packages = join(import.meta.dirname, "..", "..", "..")

/** A user's project, in which the sources stand for the installed `distkv`. */
const project = mkdtempSync(join(tmpdir(), "distkv-fifth-"))
afterAll(() => rmSync(project, { recursive: true }))
mkdirSync(join(project, "node_modules"))
symlinkSync(join(packages, "distkv"), join(project, "node_modules", "distkv"), "junction")
symlinkSync(join(packages, "promises", "node_modules", "ioredis"), join(project, "node_modules", "ioredis"), "junction")

writeFileSync(
  join(project, "visits.mjs"),
  `import { Redis } from "ioredis"
const client = new Redis(process.env.REDIS_URL)
const visits = await client.incr("visits")
const settings = await client.config("GET", "maxmemory-policy")
const hasPassword = new URL(process.env.REDIS_URL).password !== ""
console.log(JSON.stringify({ visits, policy: settings[1] ?? settings["maxmemory-policy"], hasPassword }))
await client.quit()
`
)

/** One job ends soon after the signal, and the other only when it is aborted. */
writeFileSync(
  join(project, "worker.mjs"),
  `import { connect } from "distkv/promises"
import { once } from "node:events"
const kv = await connect(JSON.parse(process.argv[2]))
kv.queue("mails", { keepCompleted: "1h" }).work(async ({ id, signal }) => {
  const ended = id === "short" ? once(process, "SIGTERM") : once(signal, "abort")
  console.log("started", id)
  await ended
  console.log("ended", id)
  return "sent"
}, { concurrency: 2 })
`
)

const startNode = (args: ReadonlyArray<string>, variables: Record<string, string> = {}) => {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(DISTKV_|OTEL_|REDIS_)|_proxy$/i.test(name))
  const env = { ...Object.fromEntries(inherited), ...variables }
  const child = spawn(process.execPath, args, { cwd: project, env, stdio: ["ignore", "pipe", "pipe"] })
  const output = { stdout: "", stderr: "" }
  child.stdout.setEncoding("utf8").on("data", (text: string) => output.stdout += text)
  child.stderr.setEncoding("utf8").on("data", (text: string) => output.stderr += text)
  const ended = once(child, "close")
  onTestFinished(async () => {
    child.kill("SIGKILL")
    await ended
  })
  return { child, output, ended }
}

it("distkv/register serves an unchanged client of Redis, and ends with it", { timeout: 300_000 }, async () => {
  const address = `${host}:${await drawPort()}`
  const variables = {
    ...{ DISTKV_DATA_DIR: "registered", DISTKV_RAFT: `${host}:${await drawPort()}`, DISTKV_LOG_LEVEL: "none" },
    ...{ DISTKV_REDIS: address, DISTKV_REDIS_MAX_MEMORY: "16MiB", DISTKV_REDIS_POLICY: "allkeys-lru" },
    ...{ DISTKV_SHUTDOWN_TIMEOUT: "5s", REDIS_URL: `redis://${address}` }
  }
  for (const [visits, DISTKV_SHARED] of [[1, "false"], [2, "true"]] as const) {
    const { ended, output } = startNode(["--import", "distkv/register", "visits.mjs"], { ...variables, DISTKV_SHARED })
    assert.deepStrictEqual(await ended, [0, null], output.stderr)
    assert.deepStrictEqual(JSON.parse(output.stdout), { visits, policy: "allkeys-lru", hasPassword: true })
  }
  assert.isTrue(existsSync(join(project, "registered")))
})

it("after SIGTERM, the jobs of a client get its shutdownTimeout", { timeout: 300_000 }, async () => {
  await using kv = await open({ dataDir: join(project, "node"), http: { host, port: 0 }, logLevel: "none" })
  const queue = kv.queue("mails", { keepCompleted: "1h" })
  await queue.addMany(["short", "long"].map((id) => ({ id, data: id })))
  const options = { endpoints: [kv.url], signals: true, shutdownTimeout: "2s", logLevel: "none" }
  const { child, ended, output } = startNode(["worker.mjs", JSON.stringify(options)])
  await eventually(() => output.stdout.match(/started/g)).toHaveLength(2)
  const signalledAt = performance.now()
  child.kill("SIGTERM")
  await eventually(() => output.stdout).toContain("ended long")
  const waitedMs = performance.now() - signalledAt
  assert.isAbove(waitedMs, 1900)
  assert.isBelow(waitedMs, 19_000, "the default is 20 s")
  await ended
  expect(await queue.get("short")).toMatchObject({ state: "completed", result: "sent", pid: child.pid })
  await eventually(() => queue.get("long")).toMatchObject({ state: "waiting", attempts: 0 })
})
