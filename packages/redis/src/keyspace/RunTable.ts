/**
 * The runs of the replicas, and the replies that they may not have got
 * (`docs/internals/decisions/0032-replies-are-stored-with-writes.md`). They are replicated with the keys.
 */
import type { Bytes } from "../protocol/Bytes.ts"
import { databaseCount, mismatch } from "./Effect.ts"

/** What commands have made of a connection. `watching` is 0 or 1. */
export type Settings = readonly [database: number, protocol: number, name: Bytes, watching: number]

/**
 * `storeReplies` adds the replies to the requests after `from` and up to `to`, and drops those up to `confirmed`.
 * Unless they follow the stored ones, these are dropped too. So with `from` equal to `to`, it leaves only that number.
 * `storeShardChannels` follows `storeSubscriptions` if there are any.
 */
export type RunChange =
  | readonly [kind: "addRun", run: Bytes, outageTimeoutMs: number]
  | readonly [kind: "deleteRun", run: Bytes]
  | readonly [
    kind: "storeReplies",
    run: Bytes,
    client: number,
    confirmed: number,
    from: number,
    to: number,
    text: Bytes,
    ...settings: Settings
  ]
  | readonly [kind: "storeSubscriptions", run: Bytes, client: number, channels: Array<Bytes>, patterns: Array<Bytes>]
  | readonly [kind: "storeShardChannels", run: Bytes, client: number, channels: Array<Bytes>]
  | readonly [kind: "forgetReplies", run: Bytes, client: number]

const kinds: ReadonlySet<string> = new Set<RunChange[0]>([
  "addRun",
  "deleteRun",
  "storeReplies",
  "storeSubscriptions",
  "storeShardChannels",
  "forgetReplies"
])

export const isRunChange = (change: readonly [string, ...ReadonlyArray<unknown>]): change is RunChange =>
  kinds.has(change[0])

/** The replies to the requests after `from` and up to `to`. */
export interface Replies {
  readonly from: number
  readonly to: number
  readonly text: Bytes
}

export interface Subscribed {
  readonly channels: Array<Bytes>
  readonly patterns: Array<Bytes>
  readonly shardChannels: Array<Bytes>
}

export const describeSubscribed = (run: Bytes, client: number, subscribed: Subscribed): Array<RunChange> => [
  ["storeSubscriptions", run, client, subscribed.channels, subscribed.patterns],
  ...subscribed.shardChannels.length > 0 ? [["storeShardChannels", run, client, subscribed.shardChannels] as const] : []
]

/** Stores only that this request has written, so that it is not executed again. */
export const writeWithoutReplies = (run: Bytes, client: number, last: number): RunChange => {
  const defaults: Settings = [0, 2, "", 0]
  return ["storeReplies", run, client, last, last, last, "", ...defaults]
}

export interface StoredClient {
  /** The number of its last request that has written. */
  readonly last: number
  /** They follow each other, and end at `last`. */
  readonly replies: ReadonlyArray<Replies>
  readonly settings: Settings
  /** Undefined if they have not changed since the last confirmed reply. */
  readonly subscribed?: Subscribed
}

export interface Run {
  readonly outageTimeoutMs: number
  readonly clients: ReadonlyMap<number, StoredClient>
}

export const measureReplies = (replies: ReadonlyArray<Replies>): number =>
  replies.reduce((sum, { text }) => sum + text.length, 0)

export const measureSubscribed = (subscribed: Subscribed | undefined): number =>
  subscribed === undefined
    ? 0
    : [...subscribed.channels, ...subscribed.patterns, ...subscribed.shardChannels].reduce(
      (sum, name) => sum + name.length + 1,
      0
    )

const measure = (client: StoredClient | undefined): number =>
  client === undefined ? 0 : measureReplies(client.replies) + measureSubscribed(client.subscribed)

export class RunTable {
  /** The size of all stored replies. */
  bytes = 0
  readonly #runs = new Map<Bytes, Run & { readonly clients: Map<number, StoredClient> }>()

  get all(): ReadonlyMap<Bytes, Run> {
    return this.#runs
  }

  apply(change: RunChange): void {
    const run = this.#runs.get(change[1])
    if (change[0] === "addRun") {
      return void (run === undefined
        ? this.#runs.set(change[1], { outageTimeoutMs: change[2], clients: new Map() })
        : mismatch())
    }
    const { clients } = run ?? mismatch()
    if (change[0] === "deleteRun") {
      for (const client of clients.values()) this.bytes -= measure(client)
      return void this.#runs.delete(change[1])
    }
    const earlier = clients.get(change[2])
    const client = change[0] === "storeReplies"
      ? addReplies(earlier, change)
      : change[0] === "storeSubscriptions"
      ? { ...earlier ?? mismatch(), subscribed: { channels: change[3], patterns: change[4], shardChannels: [] } }
      : change[0] === "storeShardChannels"
      ? { ...earlier ?? mismatch(), subscribed: { ...earlier?.subscribed ?? mismatch(), shardChannels: change[3] } }
      : undefined
    this.bytes += measure(client) - measure(earlier)
    if (client === undefined) clients.delete(change[2])
    else clients.set(change[2], client)
  }

  /** The changes that build the table as it is now. */
  describe(): Array<RunChange> {
    const changes: Array<RunChange> = []
    for (const [run, { clients, outageTimeoutMs }] of this.#runs) {
      changes.push(["addRun", run, outageTimeoutMs])
      for (const [id, { last, replies, settings, subscribed }] of clients) {
        for (const { from, text, to } of replies.length > 0 ? replies : [{ from: last, to: last, text: "" }]) {
          changes.push(["storeReplies", run, id, 0, from, to, text, ...settings])
        }
        if (subscribed !== undefined) changes.push(...describeSubscribed(run, id, subscribed))
      }
    }
    return changes
  }
}

const addReplies = (
  earlier: StoredClient | undefined,
  change: Extract<RunChange, { 0: "storeReplies" }>
): StoredClient => {
  // Unlike an array's pattern, an object's needs no iterator.
  const { 3: confirmed, 4: from, 5: to, 6: text, 7: database, 8: protocol, 9: name, 10: watching } = change
  if (from > to || database >= databaseCount || (protocol !== 2 && protocol !== 3)) mismatch()
  const replies = earlier?.last === from && from > confirmed ? earlier.replies.filter((one) => one.to > confirmed) : []
  if (from < to) replies.push({ from, to, text })
  return { last: to, replies, settings: [database, protocol, name, watching] }
}
