import type { Bytes, Request } from "../protocol/Bytes.ts"

/** All that another engine needs to go on serving a client. It survives JSON. `{}` is a new client. */
export interface ClientState {
  /** The `host:port` of the client, and of the listener, for `CLIENT LIST`. */
  readonly address?: string | undefined
  readonly localAddress?: string | undefined
  readonly connectedAt?: number | undefined
  readonly database?: number | undefined
  readonly protocol?: 2 | 3 | undefined
  readonly name?: Bytes | undefined
  /** An open `MULTI`. It is `refused` if a request could not be queued. */
  readonly transaction?: { readonly requests: ReadonlyArray<Request>; readonly refused: boolean } | undefined
  /** The client watches keys. On another engine, its next `EXEC` aborts. */
  readonly watching?: boolean | undefined
  /** These three are undefined if they would be empty. */
  readonly channels?: ReadonlyArray<Bytes> | undefined
  readonly patterns?: ReadonlyArray<Bytes> | undefined
  readonly shardChannels?: ReadonlyArray<Bytes> | undefined
  /**
   * The client's oldest unanswered request is blocked, and has had no effect. Execute it again on the other engine,
   * which then keeps this deadline (0 for none), and what `$` meant to `XREAD`.
   */
  readonly blocked?: { readonly request: Request; readonly deadline: number } | undefined
}

export const subscriptionKinds = ["channels", "patterns", "shardChannels"] as const
export type SubscriptionKind = (typeof subscriptionKinds)[number]

export const byKind = <Value>(find: (kind: SubscriptionKind) => Value): Record<SubscriptionKind, Value> => ({
  channels: find("channels"),
  patterns: find("patterns"),
  shardChannels: find("shardChannels")
})

export const listIfAny = (names: ReadonlySet<Bytes>): Array<Bytes> | undefined =>
  names.size === 0 ? undefined : [...names]

export type SubscriptionChange = readonly [kind: SubscriptionKind, name: Bytes, isAdded: boolean]

/** The state of a client with subscriptions or a transaction, which can be too large to copy for each batch. */
export interface PartialState {
  /** All but these two. */
  readonly rest: ClientState
  /** The changes since the last state that was taken. */
  readonly subscriptions: ReadonlyArray<SubscriptionChange>
  /** The queued requests are the client's last ones, without those that run at once. */
  readonly transaction?: { readonly queued: number; readonly refused: boolean } | undefined
}

export interface StateChange {
  /** It counts only without a `partial` one. */
  readonly state?: ClientState | undefined
  readonly partial?: PartialState | undefined
}
