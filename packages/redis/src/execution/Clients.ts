/** The owner's clients: their waiting requests, and whose turn it is. Their output goes to the `Outbox`. */
import { waitsToPop } from "../commands/Table.ts"
import { sharedMessageBytes } from "../connections/Limits.ts"
import type { Engine } from "../engine/Engine.ts"
import { isSubscribed, type Open, type Output, type ToOwner } from "../forwarding/Messages.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import { largestBudget } from "../protocol/MemoryBudget.ts"
import type { ClientState, StateChange } from "../state/ClientState.ts"
import type { EngineHost, EngineOptions, Writer } from "../state/EngineOptions.ts"
import { type BatchOutput, Outbox, type Outputs, post } from "./Outbox.ts"
import { haveSameSubscriptions, resumeState, ServedClient, ServedReplica } from "./ServedClient.ts"
import { ServedRuns } from "./ServedRuns.ts"
import { type OutputKind, weigh } from "./UnreadOutput.ts"

/** What a delivery of a shared message adds to the size of a batch. */
const referenceBytes = 64

const noChanges: ReadonlyMap<ServedClient, StateChange> = new Map()

export class Clients implements Omit<EngineHost, "log"> {
  readonly outbox: Outbox
  readonly runs: ServedRuns
  readonly #engine: () => Engine
  readonly #clientBytes: number
  readonly #byId = new Map<number, ServedClient>()
  readonly #replicas = new Map<number, ServedReplica>()
  /** The clients that can run a request, in the order of their turns. */
  #ready = new Set<ServedClient>()
  /** Those that could, but wait for a `UnreadOutput`. Only a packet can end that wait, so each batch looks again. */
  readonly #heldBack = new Set<ServedClient>()
  #running: ServedClient | undefined
  /** The engine must not be called from its own callbacks, so these are disconnected before its next request. */
  readonly #closed: Array<ServedClient> = []
  /** The clients that have got stored replies in this batch. Their replicas need their whole states. */
  readonly #resumed = new Set<ServedClient>()
  /** The clients whose state the last batch may have changed. */
  #changed: ReadonlyMap<ServedClient, unknown> = noChanges
  /** True if a message of this batch comes from another replica than the owner's own, or goes to one. */
  #hasRemoteMessages = false

  constructor(engine: () => Engine, { budget = largestBudget }: Pick<EngineOptions, "budget">) {
    this.#engine = engine
    this.#clientBytes = budget.clientBytes
    this.runs = new ServedRuns(engine, budget.storedReplyBytes)
    this.outbox = new Outbox(this.runs)
  }

  get hasReady(): boolean {
    return this.#ready.size > 0
  }

  /** True if a batch would find something to do. */
  get hasWork(): boolean {
    return this.#ready.size + this.#heldBack.size > 0 || !this.outbox.isEmpty
  }

  takesRequests(channel: number, id: number): boolean {
    const client = this.#byId.get(id)
    return client?.replica.channel === channel && client.input === "open"
  }

  /** The last batch is committed, and its output has been sent. */
  beginBatch(now: number): void {
    this.outbox.beginBatch()
    this.runs.beginBatch(now)
    this.#engine().noteCommit()
  }

  take(channel: number, message: Exclude<ToOwner, { _tag: "Reads" | "Resign" | "Term" }>, now: number): void {
    if (message._tag === "Hello") {
      this.#replicas.set(channel, new ServedReplica(channel, message, this.#clientBytes))
      return this.runs.greet(channel, message)
    }
    if (message._tag === "Confirm") {
      this.#replicas.get(channel)?.backlog.confirm(message)
      return this.runs.confirm(channel, message)
    }
    if (message._tag === "Leave") return this.runs.leave(channel)
    if (message._tag === "Open") return this.#open(channel, message, now)
    if (message._tag === "Close") this.runs.close(channel, message.id)
    const client = this.#byId.get(message.id)
    if (client?.replica.channel !== channel) return
    if (message._tag === "Close") return this.#remove(client)
    if (message._tag === "Request" && client.stored > 0) client.stored--
    else if (message._tag === "Request") client.requests.push(message.texts)
    else if (message._tag === "End") client.input = message.hasLeft === true ? "left" : "ended"
    else client.replica.backlog.remove(client.unread, message.bytes)
    this.#schedule(client)
  }

  /** Gives the subscribers of the replicas that have just come the messages that they have missed. */
  catchUp(): void {
    for (const { hello, returned } of this.#replicas.values()) {
      if (returned.size === 0) continue
      const ids = new Set(Array.from(returned, ({ id }) => id))
      for (const id of this.#engine().redeliver(ids, hello.position!)) this.#noteGap(this.#byId.get(id)!)
      returned.clear()
    }
  }

  /** Executes one request of each ready client in turn, while `goesOn` returns true after it. */
  execute(now: () => number, goesOn: (request: Request, channel: number) => boolean): void {
    this.#removeClosed()
    if (this.#heldBack.size > 0) {
      this.#ready = new Set([...this.#heldBack, ...this.#ready])
      this.#heldBack.clear()
    }
    // A set's iterator also visits what is added meanwhile.
    for (const client of this.#ready) {
      this.#ready.delete(client)
      if (client.isHeldBack) {
        this.#heldBack.add(client)
        continue
      }
      const request = client.requests.shift()!
      this.#running = client
      client.congested = undefined
      client.awaitsReply = true
      if (!this.#engine().execute(client.id, request, now())) this.#schedule(client)
      this.#removeClosed()
      if (!goesOn(request, client.replica.channel)) return
    }
  }

  /** Answers the reads that need not wait for the commit in progress. Returns false if `goesOn` has ended that. */
  readEarly(now: () => number, goesOn: () => boolean): boolean {
    const engine = this.#engine()
    for (const client of this.#ready) {
      const { id, input, requests } = client
      if (this.outbox.awaitsCommit(client) || input !== "open" || client.isHeldBack) continue
      if (!engine.mayReadEarly(id, requests[0]!)) continue
      const request = requests.shift()!
      this.#ready.delete(client)
      if (!engine.readEarly(id, request, now())) {
        requests.unshift(request)
        this.outbox.postpone(client)
        this.#ready.add(client)
      }
      if (!goesOn()) return false
    }
    return true
  }

  reply(id: number, bytes: Bytes, writer?: Writer, isIndependent: boolean = false): void {
    const client = this.#byId.get(id)!
    this.outbox.add(client, isIndependent)
    client.awaitsReply = false
    client.answered++
    client.replies.add(bytes, writer)
    this.#write(client, bytes)
    this.#schedule(client)
  }

  push(id: number, bytes: Bytes, isOfChange: boolean): void {
    const client = this.#byId.get(id)!
    const { backlog, published } = client.replica
    this.#hasRemoteMessages ||= !client.replica.hello.isLocal || !this.#running?.replica.hello.isLocal
    if (client.hasGap) return
    if (client.close === "now" || client.unread.bytes >= backlog.maxUnreadBytes) return this.#close(client, "now")
    if (!isOfChange && !this.#running!.publishesTo(client.replica)) return
    this.outbox.add(client)
    const isNew = published.add(bytes, client.text.length, client.published ??= [])
    this.#countOutput(client, bytes.length, isNew || bytes.length < sharedMessageBytes ? "message" : "sharedMessage")
    if (backlog.isCongested && this.#running !== undefined) this.#running.congested = backlog
  }

  close(id: number): void {
    this.#close(this.#byId.get(id)!, "afterOutput")
  }

  /** Ends a batch. */
  takeOutput(): BatchOutput {
    this.#running = undefined
    this.#storeMessages()
    const output = this.outbox.take(this.#changed = this.#takeStateChanges(), this.#engine().pendingBytes)
    this.#tellPositions(output.outputs)
    return output
  }

  dropChannel(channel: number): void {
    const replica = this.#replicas.get(channel)
    for (const client of replica?.clients ?? []) this.#remove(client)
    replica?.backlog.close()
    this.#replicas.delete(channel)
    this.runs.dropChannel(channel)
  }

  /**
   * Disconnects all clients, and returns their states for each channel. It leaves out the states that a retracted
   * batch has changed, which a replica knows better.
   */
  dismiss(retractsBatch: boolean): Map<number, Array<readonly [id: number, state: ClientState]>> {
    this.runs.clear()
    this.outbox.clear()
    return new Map(Array.from(this.#replicas.values(), ({ channel, clients }) => {
      const valid = [...clients].filter((client) => !(retractsBatch && this.#changed.has(client)))
      const states = valid.map(({ id }) => [id, this.#engine().stateOf(id)] as const)
      this.dropChannel(channel)
      return [channel, states]
    }))
  }

  #open(channel: number, open: Open, now: number): void {
    const replica = this.#replicas.get(channel)
    // Without a `Hello`, the owner could store no replies of this client.
    if (replica === undefined || this.runs.isRefused(channel)) return
    const { answered = 0, id, state: known } = open
    const { replies, stored } = this.runs.open(channel, id, answered)
    const state = stored === undefined ? known : resumeState(known, stored)
    const client = new ServedClient(replica, open, replies)
    client.hasGap ||= stored !== undefined && isSubscribed(state) && !replica.hello.keepsSubscribers
    this.#byId.set(id, client)
    replica.clients.add(client)
    this.#engine().connect(id, state, now)
    if ((replica.hello.position ?? Infinity) < this.#engine().messages.position && !client.hasGap) {
      // The journal does not tell which of the missed messages came before a change of the subscriptions.
      if (stored !== undefined && !haveSameSubscriptions(known, state)) this.#noteGap(client)
      else if (isSubscribed(state)) replica.returned.add(client)
    }
    if (stored === undefined) return
    const first = stored.replies.findIndex(({ from }) => from === answered)
    // The replies did not fit, and only a closed connection says that the outcome is unknown.
    if (first < 0) return this.#close(client, "afterOutput")
    client.answered = client.stored = stored.last - answered
    for (const { text } of stored.replies.slice(first)) this.#write(client, text)
    this.#resumed.add(client)
    this.outbox.add(client)
  }

  #noteGap(client: ServedClient): void {
    client.hasGap = true
    this.outbox.add(client)
  }

  /** Messages that stay within the owner's replica arrive with their replies or not at all, and need no commit. */
  #storeMessages(): void {
    const { messages, pendingBytes } = this.#engine()
    const mustStore = pendingBytes > 0 || this.#hasRemoteMessages || messages.kept !== "heard"
    if (!mustStore && messages.bytes > 0) this.outbox.cancelWrites()
    messages.endBatch(mustStore)
    this.#hasRemoteMessages = false
  }

  #tellPositions(outputs: Outputs): void {
    const { isInterrupted, kept, position } = this.#engine().messages
    if (kept === "none") return
    for (const replica of this.#replicas.values()) {
      if (this.runs.isRefused(replica.channel)) continue
      const news = replica.tellPosition(position, !isInterrupted && this.runs.isRegistered(replica.channel))
      if (news !== undefined) post(outputs, replica, news)
    }
  }

  #takeStateChanges(): ReadonlyMap<ServedClient, StateChange> {
    const engine = this.#engine()
    const ids = engine.takeChangedClients()
    if (ids.length === 0 && this.#resumed.size === 0) return noChanges
    const changes = new Map<ServedClient, StateChange>()
    for (const id of ids) changes.set(this.#byId.get(id)!, engine.takeStateChange(id))
    for (const client of this.#resumed) {
      if (client.replica.clients.has(client)) changes.set(client, { state: engine.stateOf(client.id) })
    }
    this.#resumed.clear()
    return changes
  }

  #schedule(client: ServedClient): void {
    if (client.close !== undefined) return
    if (client.awaitsReply || client.requests.length === 0) {
      if (client.input !== "open") this.#close(client, "afterOutput")
    } else if (client.input === "left" && waitsToPop(client.requests[0]!)) this.#close(client, "afterOutput")
    else if (client.unread.bytes < client.replica.backlog.maxUnreadBytes) this.#ready.add(client)
  }

  #write(client: ServedClient, bytes: Bytes): void {
    if (client.close === "now") return
    client.text += bytes
    this.#countOutput(client, bytes.length, "reply")
  }

  #countOutput(client: ServedClient, bytes: number, kind: OutputKind): void {
    const { backlog, clients } = client.replica
    this.outbox.bytes += kind === "sharedMessage" ? referenceBytes : bytes
    backlog.add(client.unread, bytes, kind)
    while (backlog.isOverfull) {
      const subscribers = [...clients].filter(({ unread }) => unread.isSubscriber)
      this.#close(subscribers.reduce((a, b) => weigh(b.unread) > weigh(a.unread) ? b : a), "now")
    }
  }

  #close(client: ServedClient, when: NonNullable<Output["close"]>): void {
    if (client.close === "now") return
    client.close = when
    if (when === "now") Object.assign(client, { text: "", published: undefined })
    client.replica.backlog.remove(client.unread, Infinity)
    this.outbox.add(client)
    this.#closed.push(client)
  }

  #removeClosed(): void {
    while (this.#closed.length > 0) this.#remove(this.#closed.pop()!)
  }

  #remove(client: ServedClient): void {
    if (!client.replica.clients.delete(client)) return
    client.replica.backlog.remove(client.unread, Infinity)
    client.replica.returned.delete(client)
    this.#byId.delete(client.id)
    this.#ready.delete(client)
    this.#heldBack.delete(client)
    this.#engine().disconnect(client.id)
  }
}
