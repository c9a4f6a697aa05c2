/** Three nodes with default timing, each on a host of its own or all on loopback. */
import { type Command, end, isAlive, shareKeys, spawnNode, until, Violation } from "@distkv/harness"
import { Keys } from "@distkv/transport-ssh"
import { Effect } from "effect"
import type { ChildProcess } from "node:child_process"
import { chmodSync, mkdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { mountSmall } from "../faults/Disks.ts"
import { patienceMs } from "../replicas/Fleet.ts"
import type { Host, Hosts } from "../replicas/Hosts.ts"

export interface ClusterNode {
  readonly id: string
  readonly dataDir: string
  /** Undefined on loopback. */
  readonly host: Host | undefined
  readonly url: string
  readonly raft: string
  /** The command that stands for `distkv`. */
  program: Command
  /** Its program takes messages. */
  hasIpc?: boolean
  child?: ChildProcess
}

export interface NodesOptions {
  readonly program: string
  /** Callers on loopback need no tokens. */
  readonly isOnLoopback?: boolean | undefined
  /** The first node gets a file system of its own. */
  readonly hasSmallDisk?: boolean | undefined
  /** Further flags of all nodes. */
  readonly flags?: ReadonlyArray<string> | undefined
  /** Tells the nodes of a second cluster from those of the first. Default: "n". */
  readonly idPrefix?: string | undefined
}

interface ClusterJson {
  readonly leader: string | null
  readonly term: string
  readonly upgrade?: { readonly rollbackTo: string }
  readonly members: ReadonlyArray<{ readonly voter: boolean }>
}

export class Nodes {
  readonly all: ReadonlyArray<ClusterNode>
  private readonly hosts: Hosts
  private readonly flags: ReadonlyArray<string>

  constructor(directory: string, hosts: Hosts, options: NodesOptions) {
    const { flags = [], hasSmallDisk, idPrefix = "n", isOnLoopback, program } = options
    this.flags = flags
    this.hosts = hosts
    this.all = [0, 1, 2].map((i) => {
      const id = `${idPrefix}${i + 1}`
      const dataDir = join(directory, id)
      const host = isOnLoopback === true ? undefined : hosts.add(id)
      const [ip, offset] = host === undefined ? ["127.0.0.1", i] : [host.ip, 0]
      if (hasSmallDisk === true && i === 0) mountSmall(dataDir, 1024)
      else mkdirSync(dataDir)
      chmodSync(dataDir, 0o700)
      Effect.runSync(Keys.init(dataDir))
      const addresses = { url: `http://${ip}:${11_000 + offset}`, raft: `${ip}:${12_000 + offset}` }
      return { id, dataDir, host, ...addresses, program: [process.execPath, program] }
    })
    shareKeys(this.all.map(({ dataDir }) => dataDir))
  }

  /** Forms the cluster. The first node leads it. */
  async form(): Promise<void> {
    const [first, ...others] = this.all
    await this.start(first!, ["--bootstrap"])
    await Promise.all(others.map((node) => this.start(node, ["--join", first!.raft])))
    await this.waitUntilWhole()
  }

  async start(node: ClusterNode, moreFlags: ReadonlyArray<string> = []): Promise<void> {
    const { dataDir, host, id, program, raft, url } = node
    const flags = ["--node-id", id, "--raft", raft, "--http", new URL(url).host, "--disk-reserve", String(64 * 2 ** 20)]
    const { child, listening } = spawnNode({
      program: host === undefined ? program : this.hosts.at(host, "/", program),
      dataDir,
      flags: [...flags, ...host === undefined ? [] : ["--insecure-http"], ...this.flags, ...moreFlags],
      ipc: node.hasIpc === true
    })
    node.child = child
    await listening(patienceMs)
  }

  async kill({ child }: ClusterNode): Promise<void> {
    if (child !== undefined) await end(child)
  }

  /** Stops a node in order, starts it with another `distkv.mjs`, and waits until the cluster is whole. */
  async update(node: ClusterNode, program: string): Promise<void> {
    await end(node.child!, "SIGTERM")
    node.program = [process.execPath, program]
    await this.start(node)
    await this.waitUntilWhole()
  }

  /** Waits until the status names this release as the way back, or none. */
  async awaitWayBack(release: string | undefined): Promise<void> {
    await until(`the way back is ${release ?? "none"}`, patienceMs, async () => {
      const { upgrade }: ClusterJson = JSON.parse(await this.call(this.all[0]!, "/v1/cluster"))
      return upgrade?.rollbackTo === release || undefined
    }, 100)
  }

  isRunning({ child }: ClusterNode): boolean {
    return child !== undefined && isAlive(child)
  }

  /** Waits until all three vote, are ready and know the same leader. Returns the leader and its term. */
  waitUntilWhole(): Promise<{ readonly leader: ClusterNode; readonly term: number }> {
    return until("all nodes are ready", patienceMs, async () => {
      const ended = this.all.find((node) => !this.isRunning(node))
      if (ended !== undefined) throw new Violation(`${ended.id} ended by itself`)
      await Promise.all(this.all.map((node) => this.call(node, "/readyz")))
      const views = await Promise.all(this.all.map(async (node): Promise<ClusterJson> => {
        return JSON.parse(await this.call(node, "/v1/cluster"))
      }))
      const leader = this.all.find(({ id }) => views.every((view) => view.leader === id))
      const isWhole = views.every(({ members }) => members.filter(({ voter }) => voter).length === 3)
      return leader !== undefined && isWhole ? { leader, term: Number(views[0]!.term) } : undefined
    }, 100)
  }

  async makeLeader(node: ClusterNode): Promise<void> {
    await until(`${node.id} leads`, patienceMs, async () => {
      const { leader } = await this.waitUntilWhole()
      if (leader === node) return true
      await this.call(leader, "/v1/cluster/transfer", { to: node.id })
      return undefined
    })
  }

  /** A token with the rights of a service. Callers on loopback need none. */
  async createToken(): Promise<string | undefined> {
    const node = this.all[0]!
    if (node.host === undefined) return undefined
    const created: { readonly token: string } = JSON.parse(
      await this.call(node, "/v1/tokens", { name: "load", role: "write" })
    )
    return created.token
  }

  /** Calls a node as its operator, and returns the body of the reply. A request with a body is a POST. */
  private async call({ dataDir, host, url }: ClusterNode, target: string, body?: object): Promise<string> {
    const token = host === undefined ? undefined : readFileSync(join(dataDir, "operator.token"), "utf8").trim()
    const reply = await fetch(url + target, {
      ...body !== undefined && { method: "POST", body: JSON.stringify(body) },
      headers: { "content-type": "application/json", ...token !== undefined && { authorization: `Bearer ${token}` } },
      signal: AbortSignal.timeout(5000)
    })
    const text = await reply.text()
    if (!reply.ok) throw new Error(`${url}${target}: ${reply.status} ${text}`)
    return text
  }
}
