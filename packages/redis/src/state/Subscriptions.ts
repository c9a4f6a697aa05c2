import type { Message } from "../keyspace/MessageLog.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { matchesGlob } from "../protocol/Glob.ts"
import { formatSize, LimitExceeded } from "../protocol/Limits.ts"
import { encodeReply, type Protocol, push } from "../protocol/Reply.ts"
import type { TimeLimit } from "../protocol/TimeLimit.ts"
import type { Client } from "./Client.ts"
import { ClientIndex } from "./ClientIndex.ts"
import { type SubscriptionChange, type SubscriptionKind, subscriptionKinds } from "./ClientState.ts"
import type { MessageKeeper } from "./MessageKeeper.ts"

export interface Delivery {
  readonly client: Client
  readonly bytes: Bytes
  /** It is a keyspace notification, and so belongs to a change. */
  readonly isEvent: boolean
}

const bytesPerDelivery = 64

/** Messages are held until their request ends, because a script that exceeds a limit must have published nothing. */
export class Subscriptions {
  readonly channels: ClientIndex = new ClientIndex()
  readonly patterns: ClientIndex = new ClientIndex()
  readonly shardChannels: ClientIndex = new ClientIndex()
  /**
   * The clients that have missed an event of the running request, and are to be closed. The request itself goes on,
   * since no subscriber may keep keys from being deleted.
   */
  readonly overrun: Set<Client> = new Set()
  private readonly timeLimit: TimeLimit
  private readonly maxHeldBytes: number
  private readonly keeper: MessageKeeper
  private held: Array<Delivery> = []
  private messageBytes = 0
  private eventBytes = 0

  constructor(timeLimit: TimeLimit, maxHeldBytes: number, keeper: MessageKeeper) {
    this.keeper = keeper
    this.maxHeldBytes = maxHeldBytes
    this.timeLimit = timeLimit
  }

  /** The number that confirms a subscription. Channels and patterns count together. */
  countOf(client: Client, kind: SubscriptionKind): number {
    if (kind === "shardChannels") return this.shardChannels.namesOf(client).size
    return this.channels.namesOf(client).size + this.patterns.namesOf(client).size
  }

  change(client: Client, ...change: SubscriptionChange): void {
    const [kind, name, isAdded] = change
    if (isAdded) this[kind].add(client, name)
    else this[kind].delete(client, name)
    client.subscriptionChanges.push(change)
  }

  clear(client: Client): void {
    for (const kind of subscriptionKinds) {
      for (const name of this[kind].namesOf(client)) this.change(client, kind, name, false)
    }
  }

  /** Returns the number of deliveries. */
  publish(channel: Bytes, message: Bytes, isEvent: boolean = false): number {
    const count = this.holdForChannel(channel, message, isEvent)
    this.keeper.add(channel, message, isEvent ? "event" : "plain", count + this.overrun.size > 0)
    return count
  }

  publishToShard(channel: Bytes, message: Bytes): number {
    const count = this.holdForShard(channel, message, false)
    this.keeper.add(channel, message, "sharded", count > 0)
    return count
  }

  /** The deliveries of a stored message. Like an event, it cannot be refused, so it may leave clients in `overrun`. */
  repeat({ channel, isSharded, text = "" }: Message): ReadonlyArray<Delivery> {
    if (isSharded) this.holdForShard(channel, text, true)
    else this.holdForChannel(channel, text, true)
    return this.takeDeliveries()
  }

  /** Drops the events of changes that are discarded. */
  discardEvents(): void {
    this.held = this.held.filter(({ isEvent }) => !isEvent)
    this.keeper.discard("events")
  }

  /** Drops all that the running request has published. */
  discardAll(): void {
    this.takeDeliveries()
    this.keeper.discard("all")
  }

  takeDeliveries(): ReadonlyArray<Delivery> {
    const { held } = this
    this.held = []
    this.messageBytes = this.eventBytes = 0
    return held
  }

  private holdForChannel(channel: Bytes, message: Bytes, isEvent: boolean): number {
    let count = this.hold(this.channels.clientsOf(channel), ["message", channel, message], isEvent)
    for (const pattern of this.patterns.names()) {
      if (!this.matches(pattern, channel, isEvent)) continue
      count += this.hold(this.patterns.clientsOf(pattern), ["pmessage", pattern, channel, message], isEvent)
    }
    return count
  }

  private holdForShard(channel: Bytes, message: Bytes, isEvent: boolean): number {
    return this.hold(this.shardChannels.clientsOf(channel), ["smessage", channel, message], isEvent)
  }

  private matches(pattern: Bytes, channel: Bytes, isEvent: boolean): boolean {
    try {
      return matchesGlob(pattern, channel, this.timeLimit)
    } catch (error) {
      if (!isEvent || !(error instanceof LimitExceeded)) throw error
      for (const client of this.patterns.clientsOf(pattern)) this.overrun.add(client)
      return false
    }
  }

  private hold(clients: ReadonlySet<Client>, items: ReadonlyArray<Bytes>, isEvent: boolean): number {
    if (clients.size === 0) return 0
    const size = items.reduce((sum, item) => sum + item.length, clients.size * bytesPerDelivery)
    if (isEvent && (this.eventBytes += size) > this.maxHeldBytes) {
      for (const client of clients) this.overrun.add(client)
      return 0
    }
    if (!isEvent && (this.messageBytes += size) > this.maxHeldBytes) {
      throw new LimitExceeded(`The command publishes too much: the limit is ${formatSize(this.maxHeldBytes)}`)
    }
    const encoded: Partial<Record<Protocol, Bytes>> = {}
    for (const client of clients) {
      const bytes = encoded[client.protocol] ??= encodeReply(push(items), client.protocol)
      this.held.push({ client, bytes, isEvent })
    }
    return clients.size
  }
}
