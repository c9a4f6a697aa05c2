/** What the subscribers of a workload have got. */
import type { ChannelWatch } from "./ChannelWatch.ts"
import type { Stage } from "./Programs.ts"
import type { SimClient } from "./RedisCluster.ts"

/**
 * `news` and `shard` get the tokens of transactions, and `plain` unique texts that mostly need no commit. `numbered`
 * gets the name of a connection with a rising number, and `events` the deletions of keys with unique names.
 */
export const subscriptions = {
  news: "SUBSCRIBE news",
  shard: "SSUBSCRIBE news",
  plain: "SUBSCRIBE plain",
  numbered: "SUBSCRIBE numbered",
  events: "SUBSCRIBE __keyevent@4__:del"
}
export type Subscription = keyof typeof subscriptions

interface Message {
  readonly text: string
  /** How often its replica had lost an owner when it arrived. */
  readonly losses: number
}

interface Subscriber {
  readonly kind: Subscription
  readonly client: SimClient
  readonly replica: ChannelWatch
  readonly messages: Array<Message>
}

export class MessageHistory {
  readonly #stage: Stage
  readonly #subscribers: Array<Subscriber> = []

  constructor(stage: Stage) {
    this.#stage = stage
  }

  add(id: string, kind: Subscription, client: SimClient): void {
    const replica = this.#stage.cluster.watches.get(id)!
    const messages: Array<Message> = []
    this.#subscribers.push({ kind, client, replica, messages })
    client.onReply = (reply) => {
      const [type, , text] = reply as Array<string>
      if (type!.endsWith("message")) messages.push({ text: text!, losses: replica.losses })
    }
  }

  count(kind: Subscription): number {
    return this.#subscribers.reduce((sum, one) => sum + (one.kind === kind ? one.messages.length : 0), 0)
  }

  /** `tokens` are those of the committed transactions, in their order. */
  check(tokens: ReadonlyArray<string>): void {
    const { expect } = this.#stage
    const places = new Map(tokens.map((token, i) => [token, i + 1]))
    for (const ofReplica of Map.groupBy(this.#subscribers, ({ replica }) => replica).values()) {
      const got = ofReplica.flatMap(({ kind, messages }) => messages.map(({ text }) => `${kind} ${text}`))
      expect("I164", new Set(got).size === got.length, "a message has arrived twice")
    }
    for (const { client, kind, messages } of this.#subscribers) {
      if (kind === "news" || kind === "shard") {
        this.#checkOrder("I164", messages, (text) => places.get(text) ?? NaN)
        const last = messages.at(-1)?.text
        expect("I164", client.isClosed || last === undefined || last === tokens.at(-1), `none has come after ${last}`)
      }
      if (kind !== "numbered") continue
      for (const ofPublisher of Map.groupBy(messages, ({ text }) => text.split(":")[0]).values()) {
        this.#checkOrder("I215", ofPublisher, (text) => Number(text.split(":")[1]))
      }
    }
  }

  /** Messages may be missing only where the subscriber has stayed connected through the loss of an owner. */
  #checkOrder(invariant: string, all: ReadonlyArray<Message>, toNumber: (text: string) => number): void {
    const { cluster: { options }, expect } = this.#stage
    for (const [i, { losses, text }] of all.entries()) {
      const before = all[i - 1]
      const step = toNumber(text) - (before === undefined ? 0 : toNumber(before.text))
      const maySkip = before === undefined || (losses > before.losses && options.closeSubscribers !== true)
      expect(invariant, maySkip ? step >= 1 : step === 1, `a subscriber has got ${text} after ${before?.text}`)
    }
  }
}
