/** The owner's clients: their waiting requests, whose turn it is, and their output since the last batch. */
import { waitsToPop } from "../commands/Table.ts"
import { maxBufferedBytes, maxUnreadBytes } from "../connections/Limits.ts"
import type { Engine } from "../engine/Engine.ts"
import { isSubscribed, type Open, type Output, type ToOwner, type ToReplica } from "../forwarding/Messages.ts"
import type { StoredClient } from "../keyspace/RunTable.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import type { ClientState, StateChange } from "../state/ClientState.ts"
import type { EngineHost, Writer } from "../state/EngineOptions.ts"
import { ServedRuns } from "./ServedRuns.ts"
import type { UnconfirmedReplies } from "./UnconfirmedReplies.ts"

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
  /** Undefined if its replica runs 0.5.0. */
  readonly replies: UnconfirmedReplies | undefined
  /** So many of its next requests were answered from the journal. */
  stored: number
  /** The number of the last request that an earlier owner may have executed. */
  readonly inDoubt: number
  /** It has missed messages, so it gets no more. */
  readonly hasGap: boolean
  awaitsReply: boolean
  hasEnded: boolean
  hasLeft: boolean
  unreadBytes: number
  text: Bytes
  answered: number
  close: Output["close"]
}

const resumeState = (state: ClientState, { settings, subscribed }: StoredClient): ClientState => {
  const [database, protocol, name, watching] = settings
  const lists = Object.entries(subscribed ?? {}).map(([kind, names]) => [kind, names.length > 0 ? names : undefined])
  const resumed = { database, protocol: protocol as 2 | 3, name, watching: watching === 1 }
  return { ...state, ...resumed, ...Object.fromEntries(lists), transaction: undefined, blocked: undefined }
}

export class Clients implements Omit<EngineHost, "log"> {
  /** The size of the output since the last `takeOutput`. */
  outputBytes = 0
  readonly runs: ServedRuns
  readonly #engine: () => Engine
  readonly #byId = new Map<number, Client>()
  readonly #replicas = new Map<number, Replica>()
  /** The clients that can run a request, in the order of their turns. */
  readonly #ready = new Set<Client>()
  readonly #withOutput = new Set<Client>()
  /** The engine must not be called from its own callbacks, so these are disconnected before its next request. */
  readonly #closed: Array<Client> = []
  /** The clients that have got stored replies in this batch. Their replicas need their whole states. */
  readonly #resumed = new Set<Client>()
  /** The clients whose state the last batch may have changed. */
  #changed: ReadonlyMap<Client, unknown> = new Map()

  constructor(engine: () => Engine) {
    this.#engine = engine
    this.runs = new ServedRuns(engine)
  }

  get hasReady(): boolean {
    return this.#ready.size > 0
  }

  take(channel: number, message: Exclude<ToOwner, { _tag: "Resign" }>, now: number): void {
    if (message._tag === "Hello") return this.runs.greet(channel, message)
    if (message._tag === "Confirm") return this.runs.confirm(channel, message.outputs)
    if (message._tag === "Leave") return this.runs.leave(channel)
    if (message._tag === "Open") return this.runs.isRefused(channel) ? undefined : this.#open(channel, message, now)
    if (message._tag === "Close") this.runs.close(channel, message.id)
    const client = this.#byId.get(message.id)
    if (client?.replica.channel !== channel) return
    if (message._tag === "Close") return this.#remove(client)
    if (message._tag === "Request" && client.stored > 0) client.stored--
    else if (message._tag === "Request") client.requests.push(message.texts)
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
      const isRepeated = (client.replies?.answered ?? 0) < client.inDoubt
      if (!this.#engine().execute(client.id, request, now(), isRepeated)) this.#schedule(client)
      this.#removeClosed()
      if (!goesOn(request)) return
    }
  }

  reply(id: number, bytes: Bytes, writer?: Writer): void {
    const client = this.#byId.get(id)!
    client.awaitsReply = false
    client.answered++
    client.replies?.add(bytes, writer)
    this.#write(client, bytes)
    this.#schedule(client)
  }

  push(id: number, bytes: Bytes): void {
    const client = this.#byId.get(id)!
    if (client.hasGap) return
    if (client.unreadBytes >= maxUnreadBytes) this.#close(client, "now")
    else this.#write(client, bytes)
  }

  close(id: number): void {
    this.#close(this.#byId.get(id)!, "afterOutput")
  }

  /** Ends a batch: stores the replies of its writes, and returns the messages for each channel. */
  takeOutput(): ReadonlyMap<number, ReadonlyArray<ToReplica>> {
    const changes = this.#changed = this.#takeStateChanges()
    const outputs = new Map(this.runs.takeRegistrations().map(([channel, one]) => [channel, [one] as Array<ToReplica>]))
    for (const client of this.#withOutput) {
      const { answered, close, id, replica: { channel }, replies, text } = client
      const change = changes.get(client)
      const hasGap = client.hasGap || undefined
      if (!outputs.has(channel)) outputs.set(channel, [])
      outputs.get(channel)!.push({ _tag: "Output", id, texts: [text], answered, close, hasGap, ...change })
      if (replies !== undefined) this.runs.noteOutput(channel, replies, change !== undefined)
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
    this.runs.dropChannel(channel)
  }

  /**
   * Disconnects all clients, and returns their states for each channel. If the last batch is retracted, the states that
   * it has changed are left out, and the replicas use those that they know.
   */
  dismiss(retractsBatch: boolean): Map<number, Array<readonly [id: number, state: ClientState]>> {
    this.runs.clear()
    return new Map(Array.from(this.#replicas.values(), ({ channel, clients }) => {
      const valid = [...clients].filter((client) => !(retractsBatch && this.#changed.has(client)))
      const states = valid.map(({ id }) => [id, this.#engine().stateOf(id)] as const)
      this.dropChannel(channel)
      return [channel, states]
    }))
  }

  #open(channel: number, { answered = 0, hasGap = false, id, inDoubt = 0, state: known }: Open, now: number): void {
    const { replies, stored } = this.runs.open(channel, id, answered)
    const state = stored === undefined ? known : resumeState(known, stored)
    const replica = this.#replicas.get(channel) ?? { channel, clients: new Set(), unreadBytes: 0 }
    const idle = { awaitsReply: false, hasEnded: false, hasLeft: false, unreadBytes: 0, text: "", answered: 0 }
    hasGap ||= stored !== undefined && isSubscribed(state)
    const client: Client = { id, replica, requests: [], replies, stored: 0, inDoubt, hasGap, close: undefined, ...idle }
    this.#replicas.set(channel, replica)
    this.#byId.set(id, client)
    replica.clients.add(client)
    this.#engine().connect(id, state, now)
    if (stored === undefined) return
    const first = stored.replies.findIndex(({ from }) => from === answered)
    // The replies did not fit, and only a closed connection says that the outcome is unknown.
    if (first < 0) return this.#close(client, "afterOutput")
    client.answered = client.stored = stored.last - answered
    for (const { text } of stored.replies.slice(first)) this.#write(client, text)
    this.#resumed.add(client)
  }

  #takeStateChanges(): Map<Client, StateChange> {
    const engine = this.#engine()
    const changes = new Map<Client, StateChange>()
    for (const id of engine.takeChangedClients()) changes.set(this.#byId.get(id)!, engine.takeStateChange(id))
    for (const client of this.#resumed) {
      if (client.replica.clients.has(client)) changes.set(client, { state: engine.stateOf(client.id) })
    }
    this.#resumed.clear()
    for (const client of changes.keys()) this.#withOutput.add(client)
    return changes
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
