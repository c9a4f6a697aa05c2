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

interface Publication {
  readonly sentAt: number
  /** When its publisher got the reply. */
  answeredAt?: number
}

interface Subscriber {
  readonly kind: Subscription
  readonly client: SimClient
  readonly replica: ChannelWatch
  readonly messages: Array<string>
  /** When its subscription was confirmed. */
  since: number
}

export class MessageHistory {
  readonly #stage: Stage
  readonly #subscribers: Array<Subscriber> = []
  readonly #published = new Map<Subscription, Map<string, Publication>>()

  constructor(stage: Stage) {
    this.#stage = stage
  }

  add(id: string, kind: Subscription, client: SimClient): void {
    const { sim, watches } = this.#stage.cluster
    const subscriber: Subscriber = { kind, client, replica: watches.get(id)!, messages: [], since: Infinity }
    this.#subscribers.push(subscriber)
    client.onReply = (reply) => {
      const [type, , text] = reply as Array<string>
      if (type!.endsWith("message")) subscriber.messages.push(text!)
      else subscriber.since = sim.now
    }
  }

  /** Call it before a request publishes this text for these subscribers, and the result at its reply. */
  begin(text: string, ...kinds: ReadonlyArray<Subscription>): () => void {
    const { sim } = this.#stage.cluster
    const publication: Publication = { sentAt: sim.now }
    for (const kind of kinds) this.#published.set(kind, (this.#published.get(kind) ?? new Map()).set(text, publication))
    return () => void (publication.answeredAt = sim.now)
  }

  count(kind: Subscription): number {
    return this.#subscribers.reduce((sum, one) => sum + (one.kind === kind ? one.messages.length : 0), 0)
  }

  /** `tokens` are those of the committed transactions, in their order. */
  check(tokens: ReadonlyArray<string>): void {
    const { expect } = this.#stage
    const places = new Map(tokens.map((token, i) => [token, i + 1]))
    for (const ofReplica of Map.groupBy(this.#subscribers, ({ replica }) => replica).values()) {
      const got = ofReplica.flatMap(({ kind, messages }) => messages.map((text) => `${kind} ${text}`))
      expect("I164", new Set(got).size === got.length, "a message has arrived twice")
    }
    for (const subscriber of this.#subscribers) {
      const { kind, messages } = subscriber
      this.#checkComplete(subscriber, places)
      if (kind === "news" || kind === "shard") {
        this.#checkOrder("I164", messages, (text) => places.get(text) ?? NaN)
        const [first, last] = [messages[0], messages.at(-1)].map((text) => places.get(text ?? "") ?? 0)
        const due = tokens.slice(first, subscriber.client.isClosed || first === 0 ? last : undefined)
        expect("I320", messages.slice(1).join() === due.join(), `a subscriber of ${kind} lacks a committed message`)
      }
      if (kind !== "numbered") continue
      for (const ofPublisher of Map.groupBy(messages, (text) => text.split(":")[0]).values()) {
        this.#checkOrder("I215", ofPublisher, (text) => Number(text.split(":")[1]))
      }
    }
  }

  /** A closed subscriber must have what was answered before the last of its messages was sent. */
  #checkComplete({ client, kind, messages, since }: Subscriber, committed: ReadonlyMap<string, unknown>): void {
    const published = this.#published.get(kind) ?? new Map<string, Publication>()
    const got = new Set(messages)
    const until = messages.reduce((latest, text) => Math.max(latest, published.get(text)!.sentAt), 0)
    for (const [text, { answeredAt = Infinity, sentAt }] of published) {
      const isDue = client.isClosed ? answeredAt < until : answeredAt < Infinity || committed.has(text)
      this.#stage.expect("I320", got.has(text) || !isDue || sentAt <= since, `a subscriber of ${kind} lacks ${text}`)
    }
  }

  #checkOrder(invariant: string, all: ReadonlyArray<string>, toNumber: (text: string) => number): void {
    for (const [i, text] of all.entries()) {
      const before = all[i - 1]
      const step = toNumber(text) - (before === undefined ? 0 : toNumber(before))
      this.#stage.expect(invariant, step >= 1, `a subscriber has got ${text} after ${before}`)
    }
  }
}
