/**
 * The clients of this replica, and its one channel to the owner. `sendPackets` must run all the time, `forwardTo` for
 * each owner in turn, and `checkLimits` regularly.
 *
 * Invariant (I161): a request that may have written is sent again only if its reply would be in the journal.
 */
import { Effect, Latch } from "effect"
import type { Channel, Channels } from "../forwarding/Channels.ts"
import { DeliveredMessages } from "../forwarding/DeliveredMessages.ts"
import {
  announced,
  type Registration,
  type Text,
  type ToOwner,
  type ToReplica,
  type Welcome
} from "../forwarding/Messages.ts"
import { decodeAnswers, encodePacket } from "../forwarding/Packets.ts"
import { ClientBuffers } from "./ClientBuffers.ts"
import { measureOutput, type Piece, shareMessage } from "./ClientOutput.ts"
import { Closures } from "./Closures.ts"
import { Connection, type Outage } from "./Connection.ts"
import type { ClientSocket, ConnectionHost } from "./ConnectionHost.ts"
import { Crowding } from "./Crowding.ts"
import { maxConnections, maxConnectionsBeforeLogin } from "./Limits.ts"
import { OwnerChannel } from "./OwnerChannel.ts"
import { Subscribers } from "./Subscribers.ts"

/** A longer time between two checks was a pause of this process, and is no outage. */
const longestCheckMs = 1000
const warningMs = 10_000

/** This node's term of Raft, if it follows that member in it. */
type ReadTerm = (leader: string) => number | undefined

export class Forwarder {
  /** True while a member has taken the channel, and is getting ready to own. */
  awaitsWelcome = false
  /** The number of requests that owners have answered. */
  answered = 0
  /** Open once a client has connected. */
  readonly isUsed = Latch.makeUnsafe(false)
  readonly #channels: Channels
  readonly #host: ConnectionHost
  readonly #connections = new Map<number, Connection>()
  readonly #crowding: Crowding
  readonly #subscribers: Subscribers
  readonly #hasMessages = Latch.makeUnsafe(false)
  readonly #isEmpty = Latch.makeUnsafe(true)
  #current: OwnerChannel | null = null
  readonly #delivered = new DeliveredMessages()
  readonly #readTermUnder: ReadTerm
  /** This replica's run. It begins anew in another cluster, and if the journal has lost it. */
  #run: { readonly id: string; readonly clusterId: string | undefined; isRegistered: boolean } | null = null
  #nextId: number
  #checkedAt: number
  #warnedAt = -Infinity

  /** The ids of clients count from `firstId`, which is random so that those of different replicas do not meet. */
  constructor(
    channels: Channels,
    firstId: number,
    host: Pick<ConnectionHost, "budget" | "fork" | "now" | "outageTimeoutMs"> & {
      closeSubscribers?: boolean | undefined
    },
    readTermUnder: ReadTerm = () => undefined
  ) {
    this.#readTermUnder = readTermUnder
    this.#channels = channels
    this.#nextId = firstId
    this.#subscribers = new Subscribers(host.closeSubscribers)
    const remove = (id: number): void => {
      if (this.#connections.delete(id) && this.size === 0) this.#isEmpty.openUnsafe()
    }
    this.#checkedAt = host.now()
    this.#host = {
      ...host,
      buffers: new ClientBuffers(host.budget.clientBytes, host.now),
      closures: new Closures(host.fork, host.now),
      post: (message) => this.post(message),
      takesRequests: () => this.#current?.takesRequests === true,
      limitBuffers: () => this.#crowding.limit(),
      remove
    }
    this.#crowding = new Crowding(this.#connections, this.#host.buffers, host.now)
  }

  get owner(): string | null {
    return this.#current?.channel.peer ?? null
  }

  get size(): number {
    return this.#connections.size
  }

  countWorkers(): number {
    return [...this.#connections.values()].filter(({ remote }) => remote.isWorker).length
  }

  /** Returns null if there are too many connections. */
  accept(socket: ClientSocket): Connection | null {
    if (this.size >= maxConnections) return null
    const connection = new Connection(this.#nextId++, socket, this.#host)
    this.#connections.set(connection.id, connection)
    this.#isEmpty.closeUnsafe()
    connection.resetLogin()
    this.isUsed.openUnsafe()
    return connection
  }

  post(message: ToOwner<Text>): void {
    this.#current?.post(message)
  }

  readonly sendPackets: Effect.Effect<never> = Effect.forever(
    Effect.map(Effect.andThen(this.#hasMessages.await, Effect.yieldNow), () => {
      this.#hasMessages.closeUnsafe()
      this.#sendPacket()
    }),
    { disableYield: true }
  )

  /** Lasts as long as that member serves this replica. Returns false if it never did. An interruption leaves it. */
  forwardTo(owner: string): Effect.Effect<boolean> {
    return Effect.callback((resume) => {
      let wasWelcomed = false
      let dialed: Channel | undefined
      const hasLane = this.#channels.dial(owner, (channel) => {
        dialed = channel
        this.awaitsWelcome = true
        return {
          receive: (packet) => {
            wasWelcomed = true
            this.#receive(channel, packet)
          },
          closed: () => {
            this.awaitsWelcome = false
            this.#loseOwner(false)
            resume(Effect.as(Effect.yieldNow, wasWelcomed))
          }
        }
      })
      if (!hasLane) resume(Effect.succeed(false))
      return Effect.sync(() => dialed?.close())
    })
  }

  /** Without an `outage`, requests wait for an owner without a limit. */
  checkLimits(outage: Outage | null): void {
    const now = this.#host.now()
    const elapsedMs = Math.min(now - this.#checkedAt, longestCheckMs)
    this.#checkedAt = now
    const all = [...this.#connections.values()]
    for (const connection of all) {
      connection.checkTimes(now)
      const reason = connection.waitOut(this.#current === null ? outage : null, elapsedMs)
      if (reason === null || now - this.#warnedAt < warningMs) continue
      this.#warnedAt = now
      this.#host.fork(Effect.logWarning(`closing connections of Redis' clients that cannot be served: ${reason}`))
    }
    for (const oldest of all.filter(({ permit }) => permit === null).slice(0, -maxConnectionsBeforeLogin)) {
      oldest.destroy()
    }
    this.#crowding.check()
    this.#host.buffers.check()
    this.#host.closures.check()
  }

  /** Answers the requests that have arrived, within this time, and closes all connections. */
  drain(timeoutMs: number): Effect.Effect<void> {
    return Effect.gen({ self: this }, function*() {
      for (const connection of this.#connections.values()) connection.drain()
      yield* Effect.timeoutOption(Effect.interruptible(this.#isEmpty.await), timeoutMs)
      for (const connection of this.#connections.values()) connection.destroy()
    })
  }

  /** Leaves the owner, so that its successor does not wait for this replica. */
  close(): void {
    this.post({ _tag: "Leave" })
    this.#sendPacket()
    this.#current?.channel.close()
  }

  #sendPacket(): void {
    this.#current?.sendPacket(this.#readTermUnder(this.#current.channel.peer) ?? null)
  }

  #receive(channel: Channel, packet: Uint8Array): void {
    try {
      let published: ReadonlyArray<Piece> = []
      const messages = decodeAnswers(packet)
      for (const message of messages) {
        if (message._tag === "Published") published = message.texts.map(shareMessage)
        this.#take(channel, message, published)
      }
      if (messages[0]?._tag === "Hold") channel.send(encodePacket([{ _tag: "Receipt" }]))
      this.#crowding.limit()
    } catch (error) {
      this.#host.fork(Effect.logError(`the answers of Redis' owner ${channel.peer} cannot be delivered`, error))
      channel.close()
    }
  }

  #take(channel: Channel, message: ToReplica<Text>, published: ReadonlyArray<Piece>): void {
    switch (message._tag) {
      case "Output":
        this.answered += message.answered
        this.#current?.noteOutput(message, measureOutput(message, published))
        return this.#connections.get(message.id)?.takeOutput(message, published)
      case "Published":
        return this.#delivered.update(message.ids)
      case "Position":
        return this.#subscribers.takePosition(message)
      case "Hold":
        return this.#connections.get(message.id)?.hold(message)
      case "Welcome":
        return this.#join(channel, message)
      case "Roster":
        return void (this.#subscribers.roster = message)
      case "Gap":
        return this.#closeSubscribers(this.#subscribers.gapIfLate)
      case "Registration":
        return this.#takeRegistration(channel, message)
      case "Goodbye":
        for (const [id, state] of message.states) this.#connections.get(id)?.remote.takeState(state)
        this.#loseOwner(true)
        return channel.close()
    }
  }

  #join(channel: Channel, welcome: Welcome): void {
    const { clusterId, isGathering = false } = welcome
    if (this.#run !== null && this.#run.clusterId !== clusterId) this.#endRun()
    const { gapAtCrash, position, roster } = this.#subscribers
    const gap = this.#subscribers.findGap(welcome)
    this.#closeSubscribers(gap)
    if (isGathering && roster !== null) channel.send(encodePacket([roster]))
    // The ids of clients are random and never repeat, so one of them serves as that of the run.
    const { id: run, isRegistered } = this.#run ??= {
      id: (this.#nextId++).toString(36),
      clusterId,
      isRegistered: false
    }
    if (!isRegistered) {
      for (const connection of this.#connections.values()) {
        connection.loseReplies()
      }
    }
    this.#current = new OwnerChannel(channel, () => this.#hasMessages.openUnsafe())
    this.#current.takesRequests = isRegistered
    this.awaitsWelcome = false
    const { budget: { clientBytes }, outageTimeoutMs } = this.#host
    const offers = { ...announced.hello, delivered: this.#delivered.list(), position, isLocal: channel.isLoopback }
    const keepsSubscribers = gap === null && gapAtCrash === null
    this.post({ _tag: "Hello", run, isRegistered, outageTimeoutMs, clientBytes, keepsSubscribers, ...offers })
    for (const connection of this.#connections.values()) connection.joinOwner()
  }

  #takeRegistration(channel: Channel, { outcome }: Registration): void {
    if (outcome === "unknown") {
      this.#loseOwner(true)
      this.#endRun()
      return channel.close()
    }
    this.#run!.isRegistered = outcome === "registered"
    this.#current!.takesRequests = true
    for (const { remote } of this.#connections.values()) remote.send()
  }

  #endRun(): void {
    this.#run = null
    this.#closeSubscribers(this.#subscribers.loseJournal())
  }

  #loseOwner(isOrderly: boolean): void {
    if (this.#current === null) return
    this.#current = null
    for (const connection of this.#connections.values()) connection.loseOwner(isOrderly)
    if (!isOrderly) this.#closeSubscribers(this.#subscribers.gapAtCrash)
  }

  #closeSubscribers(reason: string | null): void {
    if (reason === null) return
    for (const connection of this.#connections.values()) connection.missMessages(reason)
  }
}
