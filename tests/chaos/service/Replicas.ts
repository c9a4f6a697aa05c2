/** Three processes of `examples/mailer`, in a project that has installed the tarball. */
import { drawPort, end, isAlive, repository, start, until, Violation } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { installTarball } from "../client/Projects.ts"

/** Something must happen within this time. No bound depends on how much happens. */
export const stallMs = 120_000
/** How long the service remembers ids and keeps receipts. */
export const keepMs = 60_000
export const reportMs = 10_000
export const password = "sesame"

const host = "127.0.0.1"
const probe = join(import.meta.dirname, "..", "cluster", "memory-probe.mjs")

/** With the defaults, history and log would grow for hours before they level off. */
const smallHistory = "settings: { limits: { historyRevisions: 10_000, logEntries: 5000 } },"

const readExample = (file: string): string => readFileSync(join(repository, "examples", file), "utf8")

const insertAfter = (source: string, place: string, code: string): string => {
  if (!source.includes(place)) throw new Error(`the example no longer contains ${place}`)
  return source.replace(place, `${place} ${code}`)
}

export class Replica {
  readonly name: string
  readonly url: string
  readonly storeUrl: string
  readonly dataDir: string
  child: ChildProcess | null = null
  readonly #env: Readonly<Record<string, string>>
  #source: string
  #updates = 0

  constructor(name: string, project: string, source: string, env: Readonly<Record<string, string>>) {
    this.name = name
    this.url = `http://${host}:${env["PORT"]}`
    this.storeUrl = `http://${host}:${env["DASHBOARD_PORT"]}`
    this.dataDir = join(project, name)
    this.#env = { ...env, DATA_DIR: this.dataDir }
    this.#source = source
  }

  async start(): Promise<void> {
    const main = `${this.dataDir}.ts`
    writeFileSync(main, this.#source)
    this.child = start([process.execPath, "--expose-gc", "--import", probe, main], `${this.dataDir}.log`, {
      env: this.#env
    })
    await until(`${this.name} serves`, stallMs, async () => {
      this.checkAlive()
      return (await fetch(`${this.url}/health`)).json()
    }, 200)
  }

  checkAlive(): void {
    if (this.child !== null && !isAlive(this.child)) throw new Violation(`${this.name} has ended by itself`)
  }

  async kill(): Promise<void> {
    await end(this.#takeChild())
  }

  /** Stops it as a deployment does. Its next version has one more field in its mails. */
  async stopForUpdate(): Promise<void> {
    const child = this.#takeChild()
    child.disconnect()
    child.kill("SIGTERM")
    const status = await until(
      `${this.name} ends on SIGTERM`,
      stallMs,
      () => child.exitCode ?? child.signalCode ?? undefined
    )
    if (status !== 0) throw new Violation(`${this.name} has ended with ${status} on SIGTERM`)
    this.#source = insertAfter(this.#source, "const Mail = z.object({", `v${++this.#updates}: z.int().default(0),`)
  }

  #takeChild(): ChildProcess {
    this.checkAlive()
    const child = this.child!
    this.child = null
    return child
  }
}

export const startReplicas = async (
  project: string,
  tarball: string,
  isLong: boolean
): Promise<ReadonlyArray<Replica>> => {
  const { dependencies } = JSON.parse(readExample("package.json"))
  const libraries = ["express", "express-rate-limit", "express-session", "zod"]
  installTarball(project, tarball, libraries.map((name) => `${name}@${dependencies[name]}`))
  const source = insertAfter(readExample("mailer/main.ts"), "await open({", isLong ? smallHistory : "")
  const draw = async (): Promise<string> => String(await drawPort())
  const ports = [await draw(), await draw(), await draw()]
  const shared = {
    PEERS: ports.map((port) => `${host}:${port}`).join(),
    SECRET: crypto.randomUUID(),
    COOKIE_SECRET: crypto.randomUUID(),
    PASSWORD: password,
    HOST: host,
    REPORT_AT: `*/${reportMs / 1000} * * * * *`,
    KEEP_SECONDS: String(keepMs / 1000),
    NODE_COMPILE_CACHE: join(project, "compiled")
  }
  return await Promise.all(ports.map(async (RAFT_PORT, i) => {
    const env = { ...shared, RAFT_PORT, PORT: await draw(), DASHBOARD_PORT: await draw() }
    const replica = new Replica(`mailer${i + 1}`, project, source, env)
    await replica.start()
    return replica
  }))
}
