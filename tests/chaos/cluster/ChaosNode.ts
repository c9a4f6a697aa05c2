/** One node: its directory, its process, and the process of its clients, through which all requests to it go. */
import { end, isAlive, logFileFor, pidOf, readMemory, Violation } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { once } from "node:events"
import { join } from "node:path"
import type { FromClients, ToClients } from "../workloads/Protocol.ts"

export interface MemberJson {
  readonly id: string
  readonly voter: boolean
  readonly healthy: boolean | null
  readonly lag: number | null
}

export interface StatusJson {
  readonly nodeId: string
  readonly role: string
  readonly term: string
  readonly leader: string | null
  readonly members: ReadonlyArray<MemberJson>
}

export interface NodeReply {
  /** 0 if there was no reply. Then `body` has the reason. */
  readonly status: number
  readonly body: string
}

const MiB = 1024 * 1024

export class ChaosNode {
  readonly index: number
  readonly id: string
  readonly directory: string
  readonly log: string
  process: ChildProcess | null = null
  /** The URL of the node's latest start. */
  http = ""
  paused = false
  private readonly clients: ChildProcess
  private readonly pending = new Map<number, (reply: NodeReply) => void>()
  private nextRequestId = 1

  constructor(index: number, folder: string, clients: ChildProcess) {
    this.index = index
    this.id = `n${index + 1}`
    this.directory = join(folder, this.id)
    this.log = logFileFor(this.directory)
    this.clients = clients
    clients.on("message", (message: FromClients) => {
      if (message._tag !== "Reply") return
      this.pending.get(message.id)?.(message)
      this.pending.delete(message.id)
    })
  }

  get alive(): boolean {
    return this.process !== null && isAlive(this.process)
  }

  /** True if the node runs and is not paused. */
  get serves(): boolean {
    return this.alive && !this.paused
  }

  /** Sends a message to the node's clients. */
  send(message: ToClients): void {
    if (this.clients.connected) this.clients.send(message)
  }

  request(method: string, path: string, body?: string): Promise<NodeReply> {
    const id = this.nextRequestId++
    return new Promise((resolve) => {
      this.pending.set(id, resolve)
      this.send({ _tag: "Request", id, method, path, ...(body === undefined ? {} : { body }) })
    })
  }

  /** Fails unless the status is 200. */
  async requestJson<A>(method: string, path: string): Promise<A> {
    const { body, status } = await this.request(method, path)
    if (status !== 200) throw new Error(`${this.id} answered ${method} ${path} with ${status}: ${body}`)
    return JSON.parse(body) as A
  }

  async status(): Promise<StatusJson | undefined> {
    const { body, status } = await this.request("GET", "/v1/cluster?timeout=1s")
    return status === 200 ? JSON.parse(body) as StatusJson : undefined
  }

  /** Resolves once the clients have reported their last calls. */
  async stopLoad(): Promise<void> {
    await this.exchange({ _tag: "StopLoad" }, "LoadStopped")
  }

  /** Writes bulk values through this node at full speed. Returns how many have failed. */
  async fill(keys: number, bytes: number): Promise<number> {
    return (await this.exchange({ _tag: "Fill", keys, bytes }, "Filled")).failed
  }

  /** Makes the node collect its garbage, and measures what remains. */
  async measureMemory(): Promise<{ readonly pid: number; readonly liveMiB: number; readonly anonymousMiB: number }> {
    const child = this.process
    if (child === null || !this.serves) throw new Violation(`${this.id} ended without a fault: see ${this.log}`)
    child.send("memory")
    const [{ liveBytes }] = await once(child, "message", { signal: AbortSignal.timeout(60_000) })
    const pid = pidOf(child)
    return { pid, liveMiB: liveBytes / MiB, anonymousMiB: readMemory(pid).anonymous / MiB }
  }

  /** Sends a message to the clients, and waits for their reply with this tag. */
  private exchange<T extends FromClients["_tag"]>(
    message: ToClients,
    tag: T
  ): Promise<Extract<FromClients, { readonly _tag: T }>> {
    return new Promise((resolve) => {
      const listener = (reply: FromClients): void => {
        if (reply._tag !== tag) return
        this.clients.off("message", listener)
        resolve(reply as Extract<FromClients, { readonly _tag: T }>)
      }
      this.clients.on("message", listener)
      this.send(message)
    })
  }

  signal(signal: NodeJS.Signals): void {
    if (this.process === null) return
    if (signal === "SIGSTOP") this.paused = true
    if (signal === "SIGCONT") this.paused = false
    this.process.kill(signal)
  }

  async kill(): Promise<void> {
    this.paused = false
    if (this.process !== null) await end(this.process)
    this.send({ _tag: "Address", http: null })
  }
}
