/** The owner's clients: their waiting requests, whose turn it is, and their output since the last batch. */
import { waitsToPop } from "../commands/Table.ts"
import { maxBufferedBytes, maxUnreadBytes } from "../connections/Limits.ts"
import type { Engine } from "../engine/Engine.ts"
import type { Output, ToOwner } from "../forwarding/Messages.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import type { ClientState } from "../state/ClientState.ts"
import type { EngineHost } from "../state/EngineOptions.ts"

/** The clients behind one channel. */
interface Replica {
  readonly channel: number
  readonly clients: Set<Client>
  unreadBytes: number
}

interface Client {
  readonly id: number
  readonly replica: Replica
  readonly requests: Array<Request>
  awaitsReply: boolean
  hasEnded: boolean
  hasLeft: boolean
  unreadBytes: number
  text: Bytes
  answered: number
  close: Output["close"]
}

export class Clients implements Omit<EngineHost, "log"> {
  /** The size of the output since the last `takeOutput`. */
  outputBytes = 0
  readonly #engine: () => Engine
  readonly #byId = new Map<number, Client>()
  readonly #replicas = new Map<number, Replica>()
  /** The clients that can run a request, in the order of their turns. */
  readonly #ready = new Set<Client>()
  readonly #withOutput = new Set<Client>()
  /** The engine must not be called from its own callbacks, so these are disconnected before its next request. */
  readonly #closed: Array<Client> = []
  /** The clients whose state the last batch may have changed. */
  #changed: ReadonlyMap<Client, unknown> = new Map()

  constructor(engine: () => Engine) {
    this.#engine = engine
  }

  get hasReady(): boolean {
    return this.#ready.size > 0
  }

  take(channel: number, message: Exclude<ToOwner, { _tag: "Resign" }>, now: number): void {
    if (message._tag === "Open") return this.#open(channel, message.id, message.state, now)
    const client = this.#byId.get(message.id)
    if (client?.replica.channel !== channel) return
    if (message._tag === "Close") return this.#remove(client)
    if (message._tag === "Request") client.requests.push(message.texts)
    else if (message._tag === "End") Object.assign(client, { hasEnded: true, hasLeft: message.hasLeft === true })
    else this.#countUnread(client, -Math.min(message.bytes, client.unreadBytes))
    this.#schedule(client)
  }

  /** Executes one request of each ready client in turn, while `goesOn` returns true after it. */
  execute(now: () => number, goesOn: (request: Request) => boolean): void {
    this.#removeClosed()
    // A set's iterator also visits what is added meanwhile.
    for (const client of this.#ready) {
      this.#ready.delete(client)
      const request = client.requests.shift()!
      client.awaitsReply = true
      if (!this.#engine().execute(client.id, request, now())) this.#schedule(client)
      this.#removeClosed()
      if (!goesOn(request)) return
    }
  }

  reply(id: number, bytes: Bytes): void {
    const client = this.#byId.get(id)!
    client.awaitsReply = false
    client.answered++
    this.#write(client, bytes)
    this.#schedule(client)
  }

  push(id: number, bytes: Bytes): void {
    const client = this.#byId.get(id)!
    if (client.unreadBytes >= maxUnreadBytes) this.#close(client, "now")
    else this.#write(client, bytes)
  }

  close(id: number): void {
    this.#close(this.#byId.get(id)!, "afterOutput")
  }

  /** The output for each channel. */
  takeOutput(): ReadonlyMap<number, ReadonlyArray<Output>> {
    const states = this.#changed = new Map<Client, ClientState | null>()
    for (const id of this.#engine().takeChangedClients()) {
      const client = this.#byId.get(id)!
      states.set(client, this.#engine().smallStateOf(id))
      this.#withOutput.add(client)
    }
    const outputs = new Map<number, Array<Output>>()
    for (const client of this.#withOutput) {
      const { answered, close, id, replica: { channel }, text } = client
      if (!outputs.has(channel)) outputs.set(channel, [])
      outputs.get(channel)!.push({ _tag: "Output", id, texts: [text], answered, state: states.get(client), close })
      client.text = ""
      client.answered = 0
    }
    this.#withOutput.clear()
    this.outputBytes = 0
    return outputs
  }

  dropChannel(channel: number): void {
    for (const client of this.#replicas.get(channel)?.clients ?? []) this.#remove(client)
    this.#replicas.delete(channel)
  }

  /**
   * Disconnects all clients, and returns their states for each channel. If the last batch is retracted, the states that
   * it has changed are left out, and the replicas use those that they know.
   */
  dismiss(retractsBatch: boolean): Map<number, Array<readonly [id: number, state: ClientState]>> {
    return new Map(Array.from(this.#replicas.values(), ({ channel, clients }) => {
      const valid = [...clients].filter((client) => !(retractsBatch && this.#changed.has(client)))
      const states = valid.map(({ id }) => [id, this.#engine().stateOf(id)] as const)
      this.dropChannel(channel)
      return [channel, states]
    }))
  }

  #open(channel: number, id: number, state: ClientState, now: number): void {
    const replica = this.#replicas.get(channel) ?? { channel, clients: new Set(), unreadBytes: 0 }
    const idle = { awaitsReply: false, hasEnded: false, unreadBytes: 0, text: "", answered: 0, close: undefined }
    const client: Client = { id, replica, requests: [], hasLeft: false, ...idle }
    this.#replicas.set(channel, replica)
    this.#byId.set(id, client)
    replica.clients.add(client)
    this.#engine().connect(id, state, now)
  }

  #schedule(client: Client): void {
    if (client.close !== undefined) return
    if (client.awaitsReply || client.requests.length === 0) {
      if (client.hasEnded) this.#close(client, "afterOutput")
    } else if (client.hasLeft && waitsToPop(client.requests[0]!)) this.#close(client, "afterOutput")
    else if (client.unreadBytes < maxUnreadBytes) this.#ready.add(client)
  }

  #write(client: Client, bytes: Bytes): void {
    if (client.close === "now") return
    const { replica } = client
    client.text += bytes
    this.outputBytes += bytes.length
    this.#withOutput.add(client)
    this.#countUnread(client, bytes.length)
    while (replica.unreadBytes > maxBufferedBytes) {
      this.#close([...replica.clients].reduce((a, b) => b.unreadBytes > a.unreadBytes ? b : a), "now")
    }
  }

  #countUnread(client: Client, bytes: number): void {
    client.unreadBytes += bytes
    client.replica.unreadBytes += bytes
  }

  #close(client: Client, when: NonNullable<Output["close"]>): void {
    if (client.close === "now") return
    client.close = when
    if (when === "now") client.text = ""
    this.#countUnread(client, -client.unreadBytes)
    this.#withOutput.add(client)
    this.#closed.push(client)
  }

  #removeClosed(): void {
    while (this.#closed.length > 0) this.#remove(this.#closed.pop()!)
  }

  #remove(client: Client): void {
    if (!client.replica.clients.delete(client)) return
    this.#countUnread(client, -client.unreadBytes)
    this.#byId.delete(client.id)
    this.#ready.delete(client)
    this.#engine().disconnect(client.id)
  }
}
