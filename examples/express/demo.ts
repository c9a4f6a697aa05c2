/**
 * Starts three replicas of `main.ts` on this machine, uses them, and kills the one that makes the reports.
 *
 *   node demo.ts [COMMAND …]     runs the replicas with this command, such as `bun` or `deno run -A`
 */
import * as assert from "node:assert"
import { spawn } from "node:child_process"
import { randomInt, randomUUID } from "node:crypto"
import { once } from "node:events"
import * as fs from "node:fs"
import * as net from "node:net"
import * as os from "node:os"
import * as path from "node:path"
import { setTimeout as sleep } from "node:timers/promises"

const [command = process.execPath, ...args] = process.argv.slice(2)
const root = fs.mkdtempSync(path.join(os.tmpdir(), "distkv-express-"))
const secret = randomUUID()

/** Below the ports that the system assigns to outgoing connections. */
let lastPort = randomInt(20_000, 30_000)

const findPort = (): Promise<number> =>
  new Promise((resolve) => {
    const port = ++lastPort
    const server = net.createServer().once("error", () => resolve(findPort()))
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(port)))
  })

const raftPorts = await Promise.all([findPort(), findPort(), findPort()])
const shared = { ...process.env, SECRET: secret, PEERS: raftPorts.map((port) => `127.0.0.1:${port}`).join(",") }

const replicas = await Promise.all(raftPorts.map(async (raftPort) => {
  const port = await findPort()
  const own = { DATA_DIR: path.join(root, `${port}`), RAFT_PORT: `${raftPort}`, HOST: "127.0.0.1", PORT: `${port}` }
  const child = spawn(command, [...args, path.join(import.meta.dirname, "main.ts")], {
    env: { ...shared, ...own },
    stdio: ["ignore", "pipe", "inherit"]
  })
  const exited = once(child, "exit")
  const listening = once(child.stdout, "data")
  child.once("exit", (code) => assert.ok(child.killed, `a replica has ended by itself, with the code ${code}`))
  const ask = async (method: string, route: string, body?: object) => {
    const init = { method, headers: { "content-type": "application/json" }, body: body ? JSON.stringify(body) : null }
    const response = await fetch(`http://127.0.0.1:${port}${route}`, init)
    return { status: response.status, body: await response.json() }
  }
  return { child, exited, listening, ask }
}))
type Replica = typeof replicas[number]
type Invoice = { readonly number: number; readonly amount: number }
type Report = { readonly by: number; readonly invoices: number }

process.once("SIGTERM", () => process.exit(1)).once("SIGINT", () => process.exit(1)).once("exit", () => {
  for (const { child } of replicas) child.kill("SIGKILL")
  fs.rmSync(root, { recursive: true, force: true, maxRetries: 5 })
})

/** Repeats a request until its answer passes a test, for up to a minute. */
const waitFor = async <Body>(replica: Replica, route: string, test: (body: Body | null) => boolean): Promise<Body> => {
  for (const deadline = performance.now() + 60_000; performance.now() < deadline; await sleep(50)) {
    const { body, status } = await replica.ask("GET", route)
    if (status === 200 && test(body as Body | null)) return body as Body
  }
  throw new Error(`GET ${route} has not given the expected answer`)
}

/** Asks each replica for two invoices, all at once. */
const writeInvoices = async (all: ReadonlyArray<Replica>): Promise<string> => {
  const answers = [...all, ...all].map(({ ask }) => ask("POST", "/invoices"))
  const invoices = (await Promise.all(answers)).map(({ body }) => body as Invoice).sort((a, b) => a.number - b.number)
  return invoices.map((invoice) => `${invoice.number ?? JSON.stringify(invoice)} for ${invoice.amount}`).join(", ")
}

const setPrice = async (all: ReadonlyArray<Replica>, ticket: unknown): Promise<void> => {
  const { status } = await all[0]!.ask("PUT", "/prices", { ticket })
  console.log(`Set the price to ${JSON.stringify(ticket)}: ${status}`)
  if (status !== 200) return
  await Promise.all(
    all.map((one) => waitFor<{ ticket: number }>(one, "/prices", (prices) => prices?.ticket === ticket))
  )
}

await Promise.all(replicas.map(({ listening }) => listening))
await setPrice(replicas, 12)
await setPrice(replicas, "free")
console.log(`Invoices: ${await writeInvoices(replicas)}`)

const { by } = await waitFor<Report>(replicas[0]!, "/report", (report) => report?.invoices === 6)
const rest = replicas.filter(({ child }) => child.pid !== by)
replicas.find(({ child }) => child.pid === by)?.child.kill("SIGKILL")
console.log(`Killed the reporter, ${rest.length} replicas are left`)
await waitFor<Report>(rest[0]!, "/report", (report) => report?.by !== by)
console.log("Another replica makes the reports")
await setPrice(rest, 15)
console.log(`Invoices: ${await writeInvoices(rest)}`)

for (const { child } of rest) child.kill("SIGTERM")
const exits = await Promise.all(rest.map(({ exited }) => exited))
console.log(`Stopped, with the exit codes ${exits.map(([code]) => code).join(" and ")}`)
