/** The configuration of a node with its HTTP interface. */
import type { DurationInput, SettingsInput } from "@distkv/core"
import type { LmdbStorage } from "@distkv/storage-lmdb"
import type { SecretOptions, SshTransportOptions, Trust } from "@distkv/transport-ssh"
import type { Redacted } from "effect"
import type { AccessOptions } from "../access/Gate.ts"
import type { BucketOptions } from "../bucket/BucketOptions.ts"
import type { HttpLimits } from "./HttpSettings.ts"

/** An address to listen on. Port 0 chooses a free port. */
export interface Listen {
  readonly host: string
  readonly port: number
}

/** The paths of PEM files. They are read again when they change. */
export interface TlsFiles {
  /** The node's certificate, followed by those of its issuers. */
  readonly certFile: string
  readonly keyFile: string
  /** The authorities of client certificates. A certificate has the rights of the token that its common name names. */
  readonly clientCaFile?: string | undefined
  /** The role, for all keys, of a certificate whose common name is not that of a token. Default: it is refused. */
  readonly clientRole?: "read" | "write" | "admin" | undefined
}

/** The listener and memory for the Redis protocol. All replicas should have the same `maxMemory` and `policy`. */
export interface RedisOptions {
  /** The interface. Any other than loopback needs `tls` or `insecureRedis`, and a password. Default: 127.0.0.1. */
  readonly host?: string | undefined
  /** The port, or 0 for any free one. Default: 6379. */
  readonly port?: number | undefined
  /** Like `requirepass` in Redis: clients need it, `redisUrl` or a token, on any address. HTTP then needs a token. */
  readonly password?: string | Redacted.Redacted | undefined
  /** The path of a file with that password. It is read at the start. */
  readonly passwordFile?: string | undefined
  /** The memory for Redis keys, in bytes or as "100MiB". Default: 256 MiB, less in a container below 1.2 GiB. */
  readonly maxMemory?: number | string | undefined
  /** Which keys are evicted at that limit. Default: `noeviction`, with which commands that add data fail. */
  readonly policy?: "noeviction" | "volatile-lru" | "allkeys-lru" | undefined
  /** The earlier name of the node's option `containerMemory`, which wins over it. */
  readonly containerMemory?: number | string | undefined
  /** How long commands wait without a quorum. Their connection is then closed without a reply. Default: 30 seconds. */
  readonly outageTimeout?: DurationInput | undefined
  /** The CPU time that a script may take without deleting anything, and a twelfth of its total. Default: 5 seconds. */
  readonly scriptTimeout?: DurationInput | undefined
  /** The keyspace notifications until a client's `CONFIG SET` stores others, as flags such as `"Ex"`. */
  readonly notifyKeyspaceEvents?: string | undefined
  /**
   * A crash of the owner closes all subscribers, even those that have missed no message. Default: false, but true for
   * a store from before 0.7.0 until its upgrade is finished.
   */
  readonly closeSubscribers?: boolean | undefined
}

/** The options of `ServerLayer.layer`. The defaults are those of `distkv start`. */
export interface ServerOptions
  extends
    AccessOptions,
    SecretOptions,
    Pick<SettingsInput, "nodeId" | "advertise" | "electionTimeout" | "heartbeat" | "clockDrift" | "countDowntime">,
    Pick<
      SettingsInput,
      "replaceAfter" | "forgetAfter" | "ephemeral" | "voter" | "zone" | "backupKeep" | "takeoverAfter"
    >,
    Pick<SshTransportOptions, "cluster">,
    Pick<SettingsInput, "backupInterval">
{
  /** The data directory, which holds the node's keys, identity, log and state. It is created at the first start. */
  readonly dataDir: string
  /**
   * The `host:port` of identical replicas, which bootstrap or join a cluster, and keep it whole. A name stands for
   * all its addresses. Needs `secret` or `secretFile`.
   */
  readonly peers?: ReadonlyArray<string> | undefined
  /** The number of voters that replicas keep. Default: automatic, up to 3 with `peers`, or that of the cluster. */
  readonly expect?: number | undefined
  /** Back up continuously to this bucket: `s3://bucket/prefix` or `file:///path`. Empty replicas start from it. */
  readonly backup?: string | BucketOptions | undefined
  /** A file with the operator's token, so that all replicas have the same. Default: a new token at each start. */
  readonly operatorTokenFile?: string | undefined
  /**
   * The address to listen on for other nodes, over SSH. Default: 127.0.0.1:12000; with a secret and peers on other
   * machines, port 12000 on all interfaces.
   */
  readonly raft?: Listen | undefined
  /** The address to listen on for clients, over HTTP. Default: 127.0.0.1:11000. */
  readonly http?: Listen | undefined
  /** Serve HTTPS. An address other than loopback needs this or `insecureHttp`. */
  readonly tls?: TlsFiles | undefined
  /** Serve other machines without TLS, because a proxy terminates it. Callers still need credentials. */
  readonly insecureHttp?: boolean | undefined
  /** The URL at which clients reach this node, if it differs from `http`. */
  readonly advertiseHttp?: string | undefined
  /** Also serve etcd's v3 protocol on the HTTP port. Values may then have 1.5 MiB by default. Default: false. */
  readonly etcd?: boolean | undefined
  /** The pause between the progress messages of etcd's watches with `progress_notify`. Default: 10 minutes. */
  readonly etcdProgressInterval?: DurationInput | undefined
  /** Serve the Redis protocol; with true, at 127.0.0.1:6379. Default: no. */
  readonly redis?: boolean | RedisOptions | undefined
  /** Serve the Redis protocol without TLS, also to other machines. Clients still need a password. Default: false. */
  readonly insecureRedis?: boolean | undefined
  /** Time-outs, sizes and numbers of HTTP connections. */
  readonly httpLimits?: HttpLimits | undefined
  /** Create a new cluster with this node as its only member. Ignored once the node is a member. */
  readonly bootstrap?: boolean | undefined
  /**
   * The `host:port` of members, tried in turn until one admits this node. Ignored once the node is a member. With a
   * secret, it is the same as `peers`, but never bootstraps a cluster.
   */
  readonly join?: ReadonlyArray<string> | undefined
  /** Which keys are accepted: only those in `authorized.keys` (`file`, the default), or also those of members. */
  readonly trust?: Trust | undefined
  /** Accept only deletes when less disk space than this is free, in bytes. Default: 256 MiB. */
  readonly diskReserveBytes?: number | undefined
  /** The container's memory limit, in bytes or as "1GiB", if the platform hides it. Default: that of the cgroup. */
  readonly containerMemory?: number | string | undefined
  /** The path of the mark file, which detects outdated data. Default: `mark` in the data directory. */
  readonly markFile?: string | undefined
  /** Other settings of the node, such as limits. They take precedence over the fields above. */
  readonly settings?: SettingsInput | undefined
  /** Other options of the SSH transport. They take precedence over the fields above. */
  readonly transport?: Partial<SshTransportOptions> | undefined
  /** Other settings of the stores. They take precedence over the fields above. */
  readonly storage?: Partial<LmdbStorage.LmdbSettings> | undefined
  /**
   * Run the node and its HTTP interface in a worker thread, which continues while the service blocks its event loop.
   * The other options must then be data, not functions. Default: false.
   */
  readonly thread?: boolean | undefined
}

/** The options of `ServerLayer.layerWithoutHttp`. */
export type NodeOptions = Omit<
  ServerOptions,
  | keyof AccessOptions
  | "http"
  | "tls"
  | "insecureHttp"
  | "advertiseHttp"
  | "httpLimits"
  | "operatorTokenFile"
  | "etcd"
  | "etcdProgressInterval"
>
