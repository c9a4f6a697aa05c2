/** The owner's clients: their waiting requests, whose turn it is, and their output since the last batch. */
import { waitsToPop } from "../commands/Table.ts"
import { sharedMessageBytes } from "../connections/Limits.ts"
import type { Engine } from "../engine/Engine.ts"
import {
  type Hello,
  isSubscribed,
  type Open,
  type Output,
  type PublishedRange,
  type ToOwner,
  type ToReplica
} from "../forwarding/Messages.ts"
import type { StoredClient } from "../keyspace/RunTable.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import { largestBudget } from "../protocol/MemoryBudget.ts"
import type { ClientState, StateChange } from "../state/ClientState.ts"
import type { EngineHost, EngineOptions, Writer } from "../state/EngineOptions.ts"
import { Backlog, type OutputKind, type Unread, weigh } from "./Backlog.ts"
import { PublishedMessages } from "./PublishedMessages.ts"
import { ServedRuns } from "./ServedRuns.ts"
import type { UnconfirmedReplies } from "./UnconfirmedReplies.ts"

/** The clients behind one channel. */
interface Replica {
  readonly channel: number
  readonly clients: Set<Client>
  readonly backlog: Backlog
  /** Undefined if the replica needs a copy of a message for each receiver. */
  readonly published: PublishedMessages | undefined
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
  readonly unread: Unread
  /** A replica that got a message of its last request while it was congested. */
  congested: Backlog | undefined
  text: Bytes
  published: Array<PublishedRange> | undefined
  answered: number
  close: Output["close"]
}

/** The messages for each channel. */
export type Outputs = Map<number, Array<ToReplica>>

/** What a delivery of a shared message adds to the size of a batch. */
const referenceBytes = 64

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
  readonly #clientBytes: number
  readonly #byId = new Map<number, Client>()
  readonly #replicas = new Map<number, Replica>()
  /** The clients that can run a request, in the order of their turns. */
  #ready = new Set<Client>()
  /** Those that could, but wait for a `Backlog`. Only a packet can end that wait, so each batch looks again. */
  readonly #heldBack = new Set<Client>()
  #running: Client | undefined
  readonly #withOutput = new Set<Client>()
  /** The clients whose output in this batch waits for its commit. So must their later replies, to keep their order. */
  #awaitingCommit = new Set<Client>()
  /** The engine must not be called from its own callbacks, so these are disconnected before its next request. */
  readonly #closed: Array<Client> = []
  /** The clients that have got stored replies in this batch. Their replicas need their whole states. */
  readonly #resumed = new Set<Client>()
  /** The clients whose state the last batch may have changed. */
  #changed: ReadonlyMap<Client, unknown> = new Map()

  constructor(engine: () => Engine, { budget = largestBudget }: Pick<EngineOptions, "budget">) {
    this.#engine = engine
    this.#clientBytes = budget.clientBytes
    this.runs = new ServedRuns(engine, budget.storedReplyBytes)
  }

  get hasReady(): boolean {
    return this.#ready.size > 0
  }

  /** True if a batch would find something to do. */
  get hasWork(): boolean {
    return this.#ready.size + this.#heldBack.size + this.#withOutput.size > 0
  }

  takesRequests(channel: number, id: number): boolean {
    const client = this.#byId.get(id)
    return client?.replica.channel === channel && !client.hasEnded
  }

  /** The last batch is committed, and its output has been sent. */
  beginBatch(): void {
    if (this.#awaitingCommit.size > 0) this.#awaitingCommit = new Set(this.#withOutput)
    this.#engine().noteCommit()
  }

  take(channel: number, message: Exclude<ToOwner, { _tag: "Reads" | "Resign" | "Term" }>, now: number): void {
    if (message._tag === "Hello") {
      this.#addReplica(channel, message)
      return this.runs.greet(channel, message)
    }
    if (message._tag === "Confirm") {
      this.#replicas.get(channel)?.backlog.confirm(message)
      return this.runs.confirm(channel, message)
    }
    if (message._tag === "Leave") return this.runs.leave(channel)
    if (message._tag === "Open") return this.runs.isRefused(channel) ? undefined : this.#open(channel, message, now)
    if (message._tag === "Close") this.runs.close(channel, message.id)
    const client = this.#byId.get(message.id)
    if (client?.replica.channel !== channel) return
    if (message._tag === "Close") return this.#remove(client)
    if (message._tag === "Request" && client.stored > 0) client.stored--
    else if (message._tag === "Request") client.requests.push(message.texts)
    else if (message._tag === "End") Object.assign(client, { hasEnded: true, hasLeft: message.hasLeft === true })
    else client.replica.backlog.remove(client.unread, message.bytes)
    this.#schedule(client)
  }

  /** Executes one request of each ready client in turn, while `goesOn` returns true after it. */
  execute(now: () => number, goesOn: (request: Request, channel: number) => boolean): void {
    this.#removeClosed()
    if (this.#heldBack.size > 0) this.#ready = new Set([...this.#heldBack, ...this.#ready])
    this.#heldBack.clear()
    // A set's iterator also visits what is added meanwhile.
    for (const client of this.#ready) {
      this.#ready.delete(client)
      if (client.replica.backlog.holdsBack(client.unread) || client.congested?.isCongested === true) {
        this.#heldBack.add(client)
        continue
      }
      const request = client.requests.shift()!
      this.#running = client
      client.congested = undefined
      client.awaitsReply = true
      const isRepeated = (client.replies?.answered ?? 0) < client.inDoubt
      if (!this.#engine().execute(client.id, request, now(), isRepeated)) this.#schedule(client)
      this.#removeClosed()
      if (!goesOn(request, client.replica.channel)) return
    }
  }

  /** Answers the reads that need not wait for the commit in progress. Returns false if `goesOn` has ended that. */
  readEarly(now: () => number, goesOn: () => boolean): boolean {
    const engine = this.#engine()
    for (const client of this.#ready) {
      const { congested, hasEnded, id, replica, requests, unread } = client
      if (this.#awaitingCommit.has(client) || hasEnded || congested?.isCongested === true) continue
      if (replica.backlog.holdsBack(unread) || !engine.mayReadEarly(id, requests[0]!)) continue
      const request = requests.shift()!
      this.#ready.delete(client)
      if (!engine.readEarly(id, request, now())) {
        requests.unshift(request)
        this.#awaitingCommit.add(client)
        this.#ready.add(client)
      }
      if (!goesOn()) return false
    }
    return true
  }

  reply(id: number, bytes: Bytes, writer?: Writer, isIndependent: boolean = false): void {
    const client = this.#byId.get(id)!
    if (!isIndependent) this.#awaitingCommit.add(client)
    client.awaitsReply = false
    client.answered++
    client.replies?.add(bytes, writer)
    this.#write(client, bytes)
    this.#schedule(client)
  }

  push(id: number, bytes: Bytes): void {
    const client = this.#byId.get(id)!
    const { backlog, published } = client.replica
    if (client.hasGap) return
    this.#awaitingCommit.add(client)
    if (client.close === "now" || client.unread.bytes >= backlog.maxUnreadBytes) return this.#close(client, "now")
    if (published === undefined) return this.#write(client, bytes, "message")
    const isNew = published.add(bytes, client.text.length, client.published ??= [])
    this.#countOutput(client, bytes.length, isNew || bytes.length < sharedMessageBytes ? "message" : "sharedMessage")
    if (backlog.isCongested && this.#running !== undefined) this.#running.congested = backlog
  }

  close(id: number): void {
    this.#close(this.#byId.get(id)!, "afterOutput")
  }

  /** Takes the output that need not wait for the commit of this batch. */
  takeEarlyOutput(): Outputs {
    const outputs: Outputs = new Map()
    for (const client of this.#withOutput) {
      if (!this.#awaitingCommit.has(client)) this.#addOutput(outputs, client, undefined, true)
    }
    this.outputBytes = 0
    return outputs
  }

  /** Ends a batch, and stores the replies of its writes. Only a batch that `needsCommit` has early output. */
  takeOutput(needsCommit: boolean): { readonly early: Outputs | undefined; readonly outputs: Outputs } {
    const changes = this.#changed = this.#takeStateChanges()
    const early = needsCommit ? this.takeEarlyOutput() : undefined
    const outputs: Outputs = new Map(this.runs.takeRegistrations().map(([channel, one]) => [channel, [one]]))
    for (const client of this.#withOutput) {
      this.#awaitingCommit.add(client)
      this.#addOutput(outputs, client, changes.get(client), undefined)
    }
    this.#running = undefined
    this.outputBytes = 0
    return { early, outputs }
  }

  dropChannel(channel: number): void {
    const replica = this.#replicas.get(channel)
    for (const client of replica?.clients ?? []) this.#remove(client)
    replica?.backlog.close()
    this.#replicas.delete(channel)
    this.runs.dropChannel(channel)
  }

  /**
   * Disconnects all clients, and returns their states for each channel. It leaves out those that a replica knows better:
   * the states that a retracted batch has changed, and those of clients whose greeting may have gone on (I213).
   */
  dismiss(retractsBatch: boolean): Map<number, Array<readonly [id: number, state: ClientState]>> {
    this.runs.clear()
    this.#withOutput.clear()
    return new Map(Array.from(this.#replicas.values(), ({ channel, clients }) => {
      const valid = [...clients].filter((client) => !(retractsBatch && this.#changed.has(client)))
      const answered = valid.filter(({ replies }) => replies?.answered !== 0)
      const states = answered.map(({ id }) => [id, this.#engine().stateOf(id)] as const)
      this.dropChannel(channel)
      return [channel, states]
    }))
  }

  #addOutput(outputs: Outputs, client: Client, change: StateChange | undefined, isEarly: true | undefined): void {
    const { answered, close, id, published, replica, replies, text, unread } = client
    const { backlog, channel } = replica
    const hasGap = client.hasGap || undefined
    if (!outputs.has(channel)) outputs.set(channel, [])
    const messages = outputs.get(channel)!
    if (!isEarly && replica.published?.hasAny === true) messages.push(replica.published.take())
    messages.push({ _tag: "Output", id, texts: [text], published, answered, close, hasGap, isEarly, ...change })
    backlog.noteOutput(unread, isEarly === true)
    if (replies !== undefined) this.runs.noteOutput(channel, replies, change !== undefined, isEarly === true)
    client.text = ""
    client.published = undefined
    client.answered = 0
    this.#withOutput.delete(client)
  }

  #addReplica(channel: number, hello?: Hello): Replica {
    const backlog = new Backlog(this.#clientBytes, hello?.clientBytes)
    const published = hello?.takesPublished === true ? new PublishedMessages() : undefined
    const replica = { channel, clients: new Set<Client>(), backlog, published }
    this.#replicas.set(channel, replica)
    return replica
  }

  #open(channel: number, { answered = 0, hasGap = false, id, inDoubt = 0, state: known }: Open, now: number): void {
    const { replies, stored } = this.runs.open(channel, id, answered)
    const state = stored === undefined ? known : resumeState(known, stored)
    const replica = this.#replicas.get(channel) ?? this.#addReplica(channel)
    const idle = { awaitsReply: false, hasEnded: false, hasLeft: false, congested: undefined, close: undefined }
    const unread = { bytes: 0, sharedBytes: 0, unsentBytes: 0, isSubscriber: false }
    const output = { unread, text: "", published: undefined, answered: 0 }
    hasGap ||= stored !== undefined && isSubscribed(state)
    const client: Client = { id, replica, requests: [], replies, stored: 0, inDoubt, hasGap, ...idle, ...output }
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
    this.#awaitingCommit.add(client)
  }

  #takeStateChanges(): Map<Client, StateChange> {
    const engine = this.#engine()
    const changes = new Map<Client, StateChange>()
    for (const id of engine.takeChangedClients()) changes.set(this.#byId.get(id)!, engine.takeStateChange(id))
    for (const client of this.#resumed) {
      if (client.replica.clients.has(client)) changes.set(client, { state: engine.stateOf(client.id) })
    }
    this.#resumed.clear()
    for (const client of changes.keys()) {
      this.#withOutput.add(client)
      this.#awaitingCommit.add(client)
    }
    return changes
  }

  #schedule(client: Client): void {
    if (client.close !== undefined) return
    if (client.awaitsReply || client.requests.length === 0) {
      if (client.hasEnded) this.#close(client, "afterOutput")
    } else if (client.hasLeft && waitsToPop(client.requests[0]!)) this.#close(client, "afterOutput")
    else if (client.unread.bytes < client.replica.backlog.maxUnreadBytes) this.#ready.add(client)
  }

  #write(client: Client, bytes: Bytes, kind: OutputKind = "reply"): void {
    if (client.close === "now") return
    client.text += bytes
    this.#countOutput(client, bytes.length, kind)
  }

  #countOutput(client: Client, bytes: number, kind: OutputKind): void {
    const { backlog, clients } = client.replica
    this.outputBytes += kind === "sharedMessage" ? referenceBytes : bytes
    this.#withOutput.add(client)
    backlog.add(client.unread, bytes, kind)
    while (backlog.isOverfull) {
      const subscribers = [...clients].filter(({ unread }) => unread.isSubscriber)
      this.#close(subscribers.reduce((a, b) => weigh(b.unread) > weigh(a.unread) ? b : a), "now")
    }
  }

  #close(client: Client, when: NonNullable<Output["close"]>): void {
    if (client.close === "now") return
    client.close = when
    if (when === "now") Object.assign(client, { text: "", published: undefined })
    client.replica.backlog.remove(client.unread, Infinity)
    this.#withOutput.add(client)
    this.#awaitingCommit.add(client)
    this.#closed.push(client)
  }

  #removeClosed(): void {
    while (this.#closed.length > 0) this.#remove(this.#closed.pop()!)
  }

  #remove(client: Client): void {
    if (!client.replica.clients.delete(client)) return
    client.replica.backlog.remove(client.unread, Infinity)
    this.#byId.delete(client.id)
    this.#ready.delete(client)
    this.#heldBack.delete(client)
    this.#engine().disconnect(client.id)
  }
}
