/** The options of a client: where the nodes are, and how each side proves its identity. */
import type { HostPort } from "@distkv/core/internal/contract"
import type { Redacted } from "effect"

/** The options of `DistKvClient` and `RemoteDistKv`. */
export interface ClientOptions {
  /**
   * URLs of nodes, like `http://127.0.0.1:11000`, `https://kv1:11000`, `https://gateway/kv` or `ssh://kv1:12000`. A
   * name stands for all its addresses.
   */
  readonly endpoints: ReadonlyArray<string>
  /** The access token, which is sent with every request. */
  readonly token?: string | Redacted.Redacted | undefined
  /** The path of a file with the token. It is read again after a node has refused the token. */
  readonly tokenFile?: string | undefined
  /** The certificates to trust for `https://` endpoints, in PEM. Default: the authorities that Node trusts. */
  readonly ca?: string | Uint8Array | undefined
  /** The path of a file with such certificates. It is read again after a connection has failed. */
  readonly caFile?: string | undefined
  /** A client certificate in PEM, followed by its issuers. Without a token, its common name selects one. */
  readonly cert?: string | Uint8Array | undefined
  /** The private key of `cert`, in PEM. */
  readonly key?: string | Uint8Array | undefined
  /** The path of a file with such a certificate. It is read again after a refusal or a failed connection. */
  readonly certFile?: string | undefined
  /** The path of a file with its private key. */
  readonly keyFile?: string | undefined
  /** Required for `ssh://` endpoints: the result of `SshTunnels.make` from `distkv/ssh`. */
  readonly ssh?: Tunnels | undefined
  /** Carry calls and streams over one WebSocket for each node. If false, each is an HTTP request. Default: true. */
  readonly webSocket?: boolean | undefined
}

/** Opens connections to the HTTP interface of nodes through their SSH ports. */
export interface Tunnels {
  /**
   * Resolves with a Node `Duplex` that acts as a socket. Rejects with `Forbidden` if the node refuses the key.
   * `address` is the one of the host's addresses to connect to, and `signal` ends the attempt.
   */
  readonly open: (
    node: HostPort,
    options?: { readonly address?: string | undefined; readonly signal?: AbortSignal | undefined }
  ) => Promise<object>
}

/** The present content of the files from which the command line took its options. */
export interface Renewed {
  readonly token?: string | undefined
  readonly tokenEndpoints?: ReadonlyArray<string> | undefined
  /** Replaces the only endpoint. */
  readonly url?: string | undefined
}

/** Options that only the command line and tests use. */
export interface InternalOptions {
  /** The endpoints that may receive the token. Default: all. */
  readonly tokenEndpoints?: ReadonlyArray<string>
  /** Called whenever credentials are read again. */
  readonly renew?: () => Renewed
  /** Replaces the only endpoint by a node's local socket. `open` resolves with a Node `Duplex`. */
  readonly local?: { readonly name: string; readonly open: () => Promise<object> }
  /** Finds the addresses of a name. Default: the system's resolver. */
  readonly resolve?: (host: string) => Promise<ReadonlyArray<string>>
}

export const clientOptionNames: Readonly<Record<keyof (ClientOptions & InternalOptions), true>> = {
  ...{ endpoints: true, token: true, tokenFile: true, ssh: true, webSocket: true },
  ...{ ca: true, caFile: true, cert: true, key: true, certFile: true, keyFile: true },
  ...{ tokenEndpoints: true, renew: true, local: true, resolve: true }
}
