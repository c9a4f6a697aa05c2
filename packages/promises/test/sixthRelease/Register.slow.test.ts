/** Programs of the sixth release that load `distkv/register` with its new variables, and with `.env`. */
import { drawPort, makeIdentity } from "@distkv/harness"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, it, onTestFinished } from "vitest"

const host = "127.0.0.1"
const packages = join(import.meta.dirname, "..", "..", "..")
const password = "sesame$OF_THE_SIXTH"
const timeout = 300_000

/** Counts a visit, prints what it sees, and runs until its input ends. */
const program = `import { Redis } from "ioredis"
const client = new Redis({ host: "${host}", port: Number(process.argv[2]), password: "${password}", protocol: 2 })
const read = async (name) => (await client.config("GET", name))[1]
const wrongLogin = await client.auth("wrong").catch(({ message }) => message.split(" ")[0])
const [visits, maxMemory] = [await client.incr("visits"), Number(await read("maxmemory"))]
console.log(JSON.stringify({ visits, maxMemory, events: await read("notify-keyspace-events"), wrongLogin }))
process.stdin.resume().once("end", () => client.quit())
`

/** A user's project, in which the sources stand for the installed `distkv`. */
const makeProject = (): string => {
  const project = mkdtempSync(join(tmpdir(), "distkv-sixth-"))
  onTestFinished(() => rmSync(project, { recursive: true }))
  const modules = join(project, "node_modules")
  mkdirSync(modules)
  symlinkSync(join(packages, "distkv"), join(modules, "distkv"), "junction")
  symlinkSync(join(packages, "promises", "node_modules", "ioredis"), join(modules, "ioredis"), "junction")
  writeFileSync(join(project, "visits.mjs"), program)
  return project
}

/** Starts the program, and checks its report. Returns the function that ends it. */
const visit = async (
  project: string,
  port: number,
  variables: Readonly<Record<string, string>>,
  visits: number
): Promise<() => Promise<void>> => {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(DISTKV_|OTEL_|REDIS_)|_proxy$/i.test(name))
  const env = { ...Object.fromEntries(inherited), ...variables, NODE_OPTIONS: "--import distkv/register" }
  const child = spawn(process.execPath, ["visits.mjs", String(port)], { cwd: project, env })
  let errors = ""
  child.stderr.setEncoding("utf8").on("data", (text: string) => errors += text)
  const ended = once(child, "close")
  onTestFinished(async () => {
    child.kill("SIGKILL")
    await ended
  })
  const [report] = await Promise.race([once(child.stdout.setEncoding("utf8"), "data"), ended])
  assert.isString(report, errors)
  assert.deepStrictEqual(JSON.parse(report), { visits, maxMemory: 2 ** 24, events: "xE", wrongLogin: "WRONGPASS" })
  return async () => {
    child.stdin.end()
    assert.deepStrictEqual(await ended, [0, null], errors)
  }
}

it("distkv/register takes the new variables", { timeout }, async () => {
  const [project, port] = [makeProject(), await drawPort()]
  writeFileSync(join(project, "password"), `${password}\n`, { mode: 0o600 })
  const { cert, key } = makeIdentity(project, "node", { authority: makeIdentity(project, "ca"), names: `IP:${host}` })
  const variables = {
    ...{ DISTKV_REDIS: `${host}:${port}`, DISTKV_REDIS_PASSWORD_FILE: "password", DISTKV_BOOTSTRAP_IF_NEW: "true" },
    ...{ DISTKV_TLS_CERT: cert, DISTKV_TLS_KEY: key, DISTKV_INSECURE_REDIS: "true" },
    ...{ DISTKV_REDIS_MAX_MEMORY: "16MiB", DISTKV_REDIS_NOTIFY_KEYSPACE_EVENTS: "Ex" },
    ...{ DISTKV_REDIS_OUTAGE_TIMEOUT: "1m", DISTKV_REDIS_SCRIPT_TIMEOUT: "2s" }
  }
  const end = await visit(project, port, variables, 1)
  await end()
  assert.isTrue(existsSync(join(project, "raft")))
})

it("the environment wins over .env, and a migration uses the node of the service", { timeout }, async () => {
  const [project, port] = [makeProject(), await drawPort()]
  const lines = [
    'export DISTKV_DATA_DIR="my data"',
    `DISTKV_REDIS=${host}:${port} # for the service and its migrations`,
    `DISTKV_REDIS_PASSWORD='${password}'`,
    "DISTKV_REDIS_MAX_MEMORY=32MiB",
    "DISTKV_REDIS_NOTIFY_KEYSPACE_EVENTS=Ex"
  ]
  writeFileSync(join(project, ".env"), lines.join("\n"))
  const variables = { DISTKV_REDIS_MAX_MEMORY: "16MiB" }
  const endService = await visit(project, port, variables, 1)
  const endMigration = await visit(project, port, variables, 2)
  await endMigration()
  await endService()
  assert.isTrue(existsSync(join(project, "my data")))
})
