import type { Bytes } from "../protocol/Bytes.ts"
import { matchesGlob } from "../protocol/Glob.ts"
import { formatSize, LimitExceeded } from "../protocol/Limits.ts"
import { encodeReply, type Protocol, push } from "../protocol/Reply.ts"
import type { TimeLimit } from "../protocol/TimeLimit.ts"
import type { Client } from "./Client.ts"
import { ClientIndex } from "./ClientIndex.ts"
import type { SubscriptionChange } from "./ClientState.ts"

export interface Delivery {
  readonly client: Client
  readonly bytes: Bytes
}

const bytesPerDelivery = 64

/** Messages are held until their request ends, because a script that exceeds a limit must have published nothing. */
export class Subscriptions {
  readonly channels: ClientIndex = new ClientIndex()
  readonly patterns: ClientIndex = new ClientIndex()
  private readonly timeLimit: TimeLimit
  private readonly maxHeldBytes: number
  private held: Array<Delivery> = []
  private heldBytes = 0

  constructor(timeLimit: TimeLimit, maxHeldBytes: number) {
    this.maxHeldBytes = maxHeldBytes
    this.timeLimit = timeLimit
  }

  countOf(client: Client): number {
    return this.channels.namesOf(client).size + this.patterns.namesOf(client).size
  }

  change(client: Client, ...change: SubscriptionChange): void {
    const [kind, name, isAdded] = change
    if (isAdded) this[kind].add(client, name)
    else this[kind].delete(client, name)
    client.subscriptionChanges.push(change)
  }

  clear(client: Client): void {
    for (const kind of ["channels", "patterns"] as const) {
      for (const name of this[kind].namesOf(client)) this.change(client, kind, name, false)
    }
  }

  /** Returns the number of deliveries. */
  publish(channel: Bytes, message: Bytes): number {
    const before = this.held.length
    this.hold(this.channels.clientsOf(channel), ["message", channel, message])
    for (const pattern of this.patterns.names()) {
      if (!matchesGlob(pattern, channel, this.timeLimit)) continue
      this.hold(this.patterns.clientsOf(pattern), ["pmessage", pattern, channel, message])
    }
    return this.held.length - before
  }

  takeDeliveries(): ReadonlyArray<Delivery> {
    const { held } = this
    this.held = []
    this.heldBytes = 0
    return held
  }

  private hold(clients: ReadonlySet<Client>, items: ReadonlyArray<Bytes>): void {
    if (clients.size === 0) return
    this.heldBytes += items.reduce((bytes, item) => bytes + item.length, clients.size * bytesPerDelivery)
    if (this.heldBytes > this.maxHeldBytes) {
      throw new LimitExceeded(`The command publishes too much: the limit is ${formatSize(this.maxHeldBytes)}`)
    }
    const encoded: Partial<Record<Protocol, Bytes>> = {}
    for (const client of clients) {
      this.held.push({ client, bytes: encoded[client.protocol] ??= encodeReply(push(items), client.protocol) })
    }
  }
}
