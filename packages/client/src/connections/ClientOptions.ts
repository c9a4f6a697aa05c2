/** The options of a client: where the nodes are, and how each side proves its identity. */
import type { HostPort } from "@distkv/core/internal/contract"
import type { Redacted } from "effect"

/** The options of `DistKvClient` and `RemoteDistKv`. */
export interface ClientOptions {
  /**
   * URLs of nodes, like `http://127.0.0.1:11000`, `https://kv1:11000` or `ssh://kv1:12000`. If one cannot be reached,
   * the next one is tried.
   */
  readonly endpoints: ReadonlyArray<string>
  /** The access token, which is sent with every request. */
  readonly token?: string | Redacted.Redacted | undefined
  /** The certificates to trust for `https://` endpoints, in PEM. Default: the authorities that Node trusts. */
  readonly ca?: string | Uint8Array | undefined
  /** The path of a file with such certificates. It is read once, when the client is created. */
  readonly caFile?: string | undefined
  /** Required for `ssh://` endpoints: the result of `SshTunnels.make` from `distkv/ssh`. */
  readonly ssh?: Tunnels | undefined
}

/** Opens connections to the HTTP interface of nodes through their SSH ports. */
export interface Tunnels {
  /** Resolves with a Node `Duplex` that acts as a socket. Rejects with `Forbidden` if the node refuses the key. */
  readonly open: (node: HostPort) => Promise<object>
}
