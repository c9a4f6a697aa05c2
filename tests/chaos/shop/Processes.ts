/** Three processes of `examples/workflow`, which can be killed and started again. */
import { drawPort, end, isAlive, start, until, Violation } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { join } from "node:path"
import { fileURLToPath } from "node:url"

const main = fileURLToPath(new URL("../../../examples/workflow/main.ts", import.meta.url))
const host = "127.0.0.1"

export const keepSeconds = 30

interface Member {
  readonly env: Readonly<Record<string, string>>
  readonly log: string
  child: ChildProcess | null
}

interface Listed {
  readonly entries: ReadonlyArray<{ readonly key: string; readonly value: string; readonly modRevision: string }>
  readonly more: boolean
  readonly count?: number
}

export class Shop {
  readonly #members: ReadonlyArray<Member>
  #turn = 0

  private constructor(members: ReadonlyArray<Member>) {
    this.#members = members
  }

  static async start(directory: string): Promise<Shop> {
    const draw = async () => String(await drawPort())
    const peers = [`${host}:${await draw()}`, `${host}:${await draw()}`, `${host}:${await draw()}`]
    const secret = crypto.randomUUID()
    const members = await Promise.all(peers.map(async (raft, i) => ({
      env: {
        DISTKV_SECRET: secret,
        DISTKV_PEERS: peers.join(","),
        DISTKV_RAFT: raft,
        DISTKV_DATA_DIR: join(directory, `shop${i + 1}`),
        NODE_COMPILE_CACHE: join(directory, "compiled"),
        HOST: host,
        PORT: await draw(),
        HTTP_PORT: await draw(),
        DASHBOARD_PORT: await draw(),
        SHARD_LOCK_EXPIRATION: "6 seconds",
        REFRESH_ASSIGNMENTS_INTERVAL: "500 millis",
        ORDERS_PER_MINUTE: "1000000",
        KEEP: `${keepSeconds} seconds`,
        RETENTION_INTERVAL: "2 seconds"
      },
      log: join(directory, `shop${i + 1}.log`),
      child: null
    })))
    const shop = new Shop(members)
    await Promise.all(members.map((_, i) => shop.restart(i)))
    return shop
  }

  /** Starts a process, and waits until it takes orders. */
  async restart(index: number): Promise<void> {
    const member = this.#members[index]!
    const child = start([process.execPath, main], member.log, { env: member.env, ipc: false })
    await until(`shop${index + 1} serves`, 120_000, async () => {
      if (!isAlive(child)) throw new Violation(`shop${index + 1} could not start: see ${member.log}`)
      return (await fetch(`http://${host}:${member.env["HTTP_PORT"]}/orders/0`)).json()
    }, 200)
    member.child = child
  }

  async kill(index: number): Promise<void> {
    const member = this.#members[index]!
    const { child } = member
    member.child = null
    if (child !== null) await end(child)
  }

  /** Sends a request to one process after another, until one answers with success. */
  #send(port: "HTTP_PORT" | "DASHBOARD_PORT", path: string, request: RequestInit = {}): Promise<string> {
    return until(`an answer to ${path}`, 120_000, async () => {
      const { child, env, log } = this.#members[this.#turn++ % this.#members.length]!
      if (child === null) return undefined
      if (!isAlive(child)) throw new Violation(`a process has ended by itself: see ${log}`)
      const response = await fetch(`http://${host}:${env[port]}${path}`, {
        ...request,
        signal: AbortSignal.timeout(10_000)
      })
      const text = await response.text()
      if (!response.ok) throw new Error(`status ${response.status}: ${text}`)
      return text
    }, 50)
  }

  /** An order whose answer is lost is sent again. */
  async order(id: number, item: string): Promise<void> {
    const headers = { "content-type": "application/json" }
    await this.#send("HTTP_PORT", "/orders", { method: "POST", headers, body: JSON.stringify({ id, item }) })
  }

  async #list(query: Readonly<Record<string, string>>): Promise<Listed> {
    const path = `/v1/kv?${new URLSearchParams(query).toString()}`
    return JSON.parse(await this.#send("DASHBOARD_PORT", path, { headers: { accept: "application/json" } }))
  }

  async count(prefix: string): Promise<number> {
    return Number((await this.#list({ prefix, limit: "1", count: "true" })).count)
  }

  /** The lines of all ledgers, oldest first, by order. */
  async readLedgers(): Promise<ReadonlyMap<number, ReadonlyArray<string>>> {
    const lines: Array<Listed["entries"][number]> = []
    for (let more = true; more;) {
      const page = await this.#list({ prefix: "ledger/", after: lines.at(-1)?.key ?? "ledger/" })
      for (const entry of page.entries) lines.push(entry)
      more = page.more
    }
    lines.sort((a, b) => Number(a.modRevision) - Number(b.modRevision))
    const byOrder = Map.groupBy(lines, ({ key }) => Number(key.split("/")[1]))
    return new Map(Array.from(byOrder, ([id, own]) => [id, own.map(({ value }) => atob(value))]))
  }
}
