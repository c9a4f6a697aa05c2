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
  /** These two are undefined if they would be empty. */
  readonly channels?: ReadonlyArray<Bytes> | undefined
  readonly patterns?: ReadonlyArray<Bytes> | undefined
  /**
   * The client's oldest unanswered request is blocked, and has had no effect. Execute it again on the other engine,
   * which then keeps this deadline (0 for none), and what `$` meant to `XREAD`.
   */
  readonly blocked?: { readonly request: Request; readonly deadline: number } | undefined
}
