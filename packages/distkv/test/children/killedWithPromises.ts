/** A replica without a volume, on the Promise API. It reports what it finds, writes, takes a lock, and is killed. */
import { writeSync } from "node:fs"
import { pathToFileURL } from "node:url"
import type * as Api from "../../src/promises.ts"

// The build of this test run starts much sooner than the sources (`tests/harness/Build.ts`).
const build = process.env["TEST_BUILD"]
const { open }: typeof Api = await import(
  build === undefined ? "../../src/promises.ts" : pathToFileURL(`${build}/promises.js`).href
)

const [dataDir, backup] = process.argv.slice(2) as [string, string]
const patient = { timeout: "60s" } as const

const kv = await open({ dataDir, backup, ephemeral: true, takeoverAfter: "3s", logLevel: "none" })
const { entries } = await kv.list({ prefix: "orders/", ...patient })
for (let i = 0; i < 20; i++) await kv.set(`orders/${entries.length + i}`, "paid", patient)
const lock = await kv.tryLock("invoices", { ttl: "10m", ...patient })
writeSync(1, JSON.stringify({ found: entries.length, isGranted: lock !== null }))
process.kill(process.pid, "SIGKILL")
