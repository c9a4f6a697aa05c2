/**
 * A service with bad habits that embeds a replica. It runs a job while it is the elected one, and writes enough for new
 * segments, checkpoints and snapshots. It exits with 1 if its node stops, or leaves a rejection or a warning to it.
 */
import { open } from "distkv/promises"
import { once } from "node:events"
import { openSync, readFileSync } from "node:fs"
import { createServer } from "node:http"
import { flushCompileCache } from "node:module"
import { hostname } from "node:os"
import { setTimeout as sleep } from "node:timers/promises"
import { recordJobEvent } from "../replicas/JobAudit.ts"
import { type Habit, habitPort, habits, type Manners } from "./Habits.ts"

const manners: Manners = JSON.parse(readFileSync("manners.json", "utf8"))
const { DISTKV_OPERATOR_TOKEN_FILE, DISTKV_PEERS = "", DISTKV_SECRET, JOB_FILE = "" } = process.env
const jobFile = openSync(JOB_FILE, "a")
const host = hostname()

const fail = (cause: unknown): never => {
  console.error(cause)
  return process.exit(1)
}
process.on("unhandledRejection", fail).on("warning", fail)

const ends = manners.habits.map((name) => habits[name]())
// Node waits for its pool before it exits.
process.on("exit", () => ends.forEach((end) => end?.()))

createServer((request, response) => {
  const { pathname, searchParams } = new URL(request.url!, "http://service")
  const end = habits[pathname.slice(1) as Habit]()
  if (searchParams.has("ms")) void sleep(Number(searchParams.get("ms"))).then(() => end?.()).then(() => response.end())
  else response.end(() => ends.push(end))
}).listen(habitPort)

const kv = await open({
  dataDir: "data",
  thread: manners.thread,
  peers: [DISTKV_PEERS],
  advertise: `${host}:12000`,
  secret: DISTKV_SECRET,
  operatorTokenFile: DISTKV_OPERATOR_TOKEN_FILE,
  http: { host, port: 11_000 },
  insecureHttp: true,
  logLevel: "info",
  settings: { checkpointBytes: 256 * 1024, limits: { logEntries: 50, historyBytes: 1024 * 1024 } },
  storage: { segmentBytes: 64 * 1024 }
})
flushCompileCache()
kv.stopped().catch(fail)
process.on("SIGTERM", () => manners.closes ? void kv.close().then(() => process.exit(0)) : process.exit(0))

// These writes may fail during an election. The audit has its own.
setInterval(() => void kv.set(`ballast/${host}`, new Uint8Array(16 * 1024)).catch(() => undefined), 150)

const { clusterId } = await kv.status()
await kv.whileLeader("scheduler", async ({ signal, token }) => {
  recordJobEvent(jobFile, { type: "began", host, token, clusterId })
  if (!signal.aborted) await once(signal, "abort")
  recordJobEvent(jobFile, { type: "ended", host })
}, { ttl: "10s" })
