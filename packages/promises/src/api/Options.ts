/** The options of `open` and `connect`. `docs/reference/configuration.md` lists them with their flags. */
import type { Duration } from "./Keys.ts"
import type { StartOptions } from "./StartOptions.ts"

/** The options of `connect`. */
export interface ConnectOptions extends StartOptions {
  /** URLs of nodes, like `http://127.0.0.1:11000`, `https://kv:11000` or `ssh://kv:12000`. */
  readonly endpoints: ReadonlyArray<string>
  /** The access token. */
  readonly token?: string | undefined
  /** The path of a file with the token. It is read again if a node refuses the token. */
  readonly tokenFile?: string | undefined
  /** Carry calls and streams over one WebSocket for each node. If false, each is an HTTP request. Default: true. */
  readonly webSocket?: boolean | undefined
  /** The certificates to trust for `https://` endpoints, in PEM. Default: the authorities that Node trusts. */
  readonly ca?: string | Uint8Array | undefined
  /** The path of a file with such certificates. */
  readonly caFile?: string | undefined
  /** A client certificate in PEM, followed by its issuers. Without a token, its common name selects one. */
  readonly cert?: string | Uint8Array | undefined
  /** The private key of `cert`, in PEM. */
  readonly key?: string | Uint8Array | undefined
  /** The path of a file with such a certificate. It is read again after a refusal or a failed connection. */
  readonly certFile?: string | undefined
  /** The path of a file with its private key. */
  readonly keyFile?: string | undefined
  /** The keys for `ssh://` endpoints. Default: those in `~/.ssh` and of the SSH agent. */
  readonly ssh?: SshOptions | undefined
}

/** The keys of a client that connects over SSH. */
export interface SshOptions {
  /** The path of the private key. */
  readonly keyFile?: string | undefined
  /** The socket of the SSH agent. Default: `SSH_AUTH_SOCK`. */
  readonly agent?: string | undefined
  /** The fingerprints of the nodes' keys, as `distkv keys show` prints them. They replace `knownHostsFile`. */
  readonly hostKeys?: ReadonlyArray<string> | undefined
  /** The file with the keys of the nodes. Default: `~/.ssh/known_hosts`. */
  readonly knownHostsFile?: string | undefined
}

/** A cluster of one node that keeps all data in memory, for tests and first steps. Only `redis` opens a port. */
export interface MemoryOptions extends StartOptions {
  readonly memory: true
  /** Serve the Redis protocol; with true, at 127.0.0.1:6379. Default: no. */
  readonly redis?: boolean | RedisOptions | undefined
}

/** An address to listen on. */
export interface Listen {
  /** The interface. Default: loopback; for `raft`, all of them if there is a secret and the peers are remote. */
  readonly host?: string | undefined
  /** The port, or 0 for any free one. */
  readonly port: number
}

/** The listener and memory for the Redis protocol. All replicas should have the same `maxMemory` and `policy`. */
export interface RedisOptions {
  /** The interface. Any other than loopback needs `tls` or `insecureRedis`, and a password. Default: 127.0.0.1. */
  readonly host?: string | undefined
  /** The port, or 0 for any free one. Default: 6379. */
  readonly port?: number | undefined
  /** Like `requirepass` in Redis: clients need it, `redisUrl` or a token, on any address. HTTP then needs a token. */
  readonly password?: string | undefined
  /** The path of a file with that password. It is read at the start. */
  readonly passwordFile?: string | undefined
  /** The memory for Redis keys, in bytes or as "100MiB". Default: 256 MiB, less in a container below 1.2 GiB. */
  readonly maxMemory?: number | string | undefined
  /** Which keys are evicted at that limit. Default: `noeviction`, with which commands that add data fail. */
  readonly policy?: "noeviction" | "volatile-lru" | "allkeys-lru" | undefined
  /** The earlier name of the node's option `containerMemory`, which wins over it. */
  readonly containerMemory?: number | string | undefined
  /** How long commands wait without a quorum. Their connection is then closed without a reply. Default: 30 seconds. */
  readonly outageTimeout?: Duration | undefined
  /** The CPU time that a script may take without deleting anything, and a twelfth of its total. Default: 5 seconds. */
  readonly scriptTimeout?: Duration | undefined
  /** The keyspace notifications until a client's `CONFIG SET` stores others, as flags such as `"Ex"`. */
  readonly notifyKeyspaceEvents?: string | undefined
  /**
   * A crash of the owner closes all subscribers, even those that have missed no message. Default: false, but true for
   * a store from before 0.7.0 until its upgrade is finished.
   */
  readonly closeSubscribers?: boolean | undefined
}

/** The options of a node's HTTP interface. Those for TLS and tokens also apply to `redis`; the others need `http`. */
export interface HttpOptions {
  /** Serve clients, the command line and the dashboard at this address; with true, at 127.0.0.1:11000. Default: no. */
  readonly http?: boolean | Listen | undefined
  /** The paths of PEM files, to serve HTTPS. An address other than loopback needs this or `insecureHttp`. */
  readonly tls?:
    | {
      readonly certFile: string
      readonly keyFile: string
      /** The authorities of client certificates, whose common names select tokens. */
      readonly clientCaFile?: string | undefined
      /** The role, for all keys, of a certificate whose common name is not that of a token. Default: it is refused. */
      readonly clientRole?: "read" | "write" | "admin" | undefined
    }
    | undefined
  /** Serve other machines without TLS, because a proxy terminates it. Callers still need credentials. */
  readonly insecureHttp?: boolean | undefined
  /** The URL at which clients reach this node, if it differs from `http`. */
  readonly advertiseHttp?: string | undefined
  /** Also serve etcd's v3 protocol on the HTTP port. Values may then have 1.5 MiB by default. Default: false. */
  readonly etcd?: boolean | undefined
  /** The pause between the progress messages of etcd's watches with `progress_notify`. Default: 10 minutes. */
  readonly etcdProgressInterval?: Duration | undefined
  /** A file with the operator's token, so that all replicas have the same. Default: a new token at each start. */
  readonly operatorTokenFile?: string | undefined
  /** On a loopback address, serve requests without a token as `admin` even beside tokens or `redis.password`. */
  readonly trustLoopback?: boolean | undefined
  /** The most requests per second of each token or SSH key. Default: no limit. */
  readonly rateLimit?: number | undefined
  /** Time-outs, sizes and numbers of connections. */
  readonly httpLimits?:
    | Tuning<
      "headersTimeout" | "requestTimeout" | "idleTimeout" | "writeTimeout",
      "maxHeaderBytes" | "maxConnections" | "maxConnectionsPerClient" | "bodyMemory" | "replyMemory"
    >
    | undefined
}

/** The keys for S3, in the form that the providers of AWS's SDK give. */
export interface BucketCredentials {
  /** The id of the access key. */
  readonly accessKeyId: string
  /** Its secret. */
  readonly secretAccessKey: string
  /** The token of temporary credentials. */
  readonly sessionToken?: string | undefined
  /** The function that gave them is called again before this time. */
  readonly expiration?: Date | undefined
}

/** Where a node keeps its continuous backup. */
export interface BucketOptions {
  /** `s3://bucket/prefix` or `file:///path`. */
  readonly url: string
  /** The keys, or a function that gives them. Default: from the usual `AWS_*` variables. */
  readonly credentials?: BucketCredentials | (() => BucketCredentials | Promise<BucketCredentials>) | undefined
  /** The URL of a server that speaks S3's protocol. Default: `AWS_ENDPOINT_URL_S3`, `AWS_ENDPOINT_URL`, or AWS. */
  readonly endpoint?: string | undefined
  /** The bucket's region. Default: `AWS_REGION`, `AWS_DEFAULT_REGION`, or `us-east-1`. */
  readonly region?: string | undefined
}

/** Optional settings by their names: durations, and counts or sizes in bytes. */
export type Tuning<Times extends string, Numbers extends string> =
  & { readonly [Name in Times]?: Duration | undefined }
  & { readonly [Name in Numbers]?: number | undefined }

/** A node in this process. Without `peers` or `join`, it is a cluster of one. */
export interface NodeOptions extends StartOptions, HttpOptions {
  /** The directory of the node's keys, log and state. It is created at the first start. */
  readonly dataDir: string
  /**
   * Share the directory with other calls of `open`, in this process and in others. One runs the node, and another takes
   * over when that one ends. The options that they give must agree. Default: false.
   */
  readonly shared?: boolean | undefined
  /**
   * The `host:port` of identical replicas, which bootstrap or join a cluster by themselves. A name stands for
   * all its addresses. Needs `secret` or `secretFile`.
   */
  readonly peers?: ReadonlyArray<string> | undefined
  /**
   * The number of voters that replicas keep. Unless it is set to 3 or more, replicas that close give up their votes to
   * save the quorum. Default: automatic, which is up to 3 with `peers`.
   */
  readonly expect?: number | undefined
  /** The secret of all replicas, as `npx distkv secret` prints it. To change it, give up to four for a while. */
  readonly secret?: string | ReadonlyArray<string> | undefined
  /** A file with the secrets, one in each line. */
  readonly secretFile?: string | undefined
  /** The `host:port` of members of an existing cluster, to join it. The node then never bootstraps one. */
  readonly join?: ReadonlyArray<string> | undefined
  /**
   * Create a cluster of one at the first start. With false, set `awaitReady: false` and call `join`. Default: true
   * without `peers` and `join`.
   */
  readonly bootstrap?: boolean | undefined
  /** The address to listen on for other nodes. Default: a free port; with `peers` or `join`, port 12000. */
  readonly raft?: Listen | undefined
  /** The `host:port` at which other nodes reach this one, if it differs from `raft`. */
  readonly advertise?: string | undefined
  /** The node's id, set at its first start. Default: a random id. */
  readonly nodeId?: string | undefined
  /** Serve the Redis protocol; with true, at 127.0.0.1:6379. Default: no. */
  readonly redis?: boolean | RedisOptions | undefined
  /** Serve the Redis protocol without TLS, also to other machines. Clients still need a password. Default: false. */
  readonly insecureRedis?: boolean | undefined
  /**
   * Run the node in a worker thread, so that a blocked event loop causes no election, and so that the node shuts down
   * gracefully even after `process.exit`. Default: true with `ephemeral`, and otherwise false.
   */
  readonly thread?: boolean | undefined
  /**
   * A follower starts an election after one to two times this duration without a leader: sooner if it suspects a
   * failure, and up to 1.5 timeouts later if the leader was recently short of CPU time. Default: 1 s.
   */
  readonly electionTimeout?: Duration | undefined
  /**
   * How often the leader sends heartbeats. Default: automatic, which is 100 ms, and three per election timeout in a
   * quiet cluster.
   */
  readonly heartbeat?: Duration | undefined
  /** Enables `lease` reads: how much faster one member's clock may run than another's, as a fraction. */
  readonly clockDrift?: number | undefined
  /** Times to live also pass while the cluster is down, by the wall clocks of a quorum. Default: true. */
  readonly countDowntime?: boolean | undefined
  /** A voter that has been silent for this long changes places with a learner. Default: 10 election timeouts. */
  readonly replaceAfter?: Duration | undefined
  /** A learner that has been silent for this long is dropped. Default: 10 minutes. */
  readonly forgetAfter?: Duration | undefined
  /** The data directory does not outlast the replica, so a voter that closes gives up its vote. Default: false. */
  readonly ephemeral?: boolean | undefined
  /** False for a job or autoscaled worker: it never votes, and never creates or restores a cluster. Default: true. */
  readonly voter?: boolean | undefined
  /** The availability zone or rack of this replica. The voters are spread over the zones. */
  readonly zone?: string | undefined
  /** With a secret: only replicas with the same name meet, even if others have the secret too. Default: no name. */
  readonly cluster?: string | undefined
  /** Back up continuously to this bucket: `s3://bucket/prefix` or `file:///path`. Empty replicas start from it. */
  readonly backup?: string | BucketOptions | undefined
  /** Every moment of this long a past can be restored from the bucket. Default: 7 days. */
  readonly backupKeep?: Duration | undefined
  /**
   * The latest writes are uploaded this often. With `ephemeral`, setting it lets writes end before their upload, so a
   * crash of most voters loses the writes of this time. Default: 1 s, but with `ephemeral`, each write waits.
   */
  readonly backupInterval?: Duration | undefined
  /**
   * Empty replicas restore the backup once its cluster has written nothing there for this long. The cluster then stops
   * serving while it cannot reach the bucket. With `"never"`, they wait for an operator. Default: never.
   */
  readonly takeoverAfter?: Duration | "never" | undefined
  /** Without a secret: accept only the keys in `authorized.keys` (`file`, the default), or also those of members. */
  readonly trust?: "file" | "members" | undefined
  /** Accept only deletes when less disk space than this is free, in bytes. Default: 256 MiB. */
  readonly diskReserveBytes?: number | undefined
  /** The container's memory limit, in bytes or as "1GiB", if the platform hides it. Default: that of the cgroup. */
  readonly containerMemory?: number | string | undefined
  /** The path of the mark file, which detects outdated data. Default: `mark` in the data directory. */
  readonly markFile?: string | undefined
  /** Other settings of the node, such as limits. */
  readonly settings?: NodeSettings | undefined
  /** Other settings of the connections between nodes. */
  readonly transport?:
    | Tuning<
      "loginGrace" | "penalty" | "rekeyAfter" | "keyPollInterval",
      | "maxClients"
      | "sendBufferBytes"
      | "maxUnauthenticated"
      | "maxUnauthenticatedPerSource"
      | "maxAuthTries"
      | "handshakesPerSecond"
      | "rekeyBytes"
    >
    | undefined
  /** Other settings of the stores. */
  readonly storage?: {
    readonly log?: "segments" | "lmdb" | undefined
    readonly segmentBytes?: number
    /** Accept only deletes while the data takes more disk space than this, in bytes; at least 32 MiB. */
    readonly quotaBytes?: number | undefined
  } | undefined
}

/** Settings that few nodes need. */
export interface NodeSettings extends Tuning<"checkpointInterval" | "commitTimeout", "checkpointBytes"> {
  /** Limits on the work that the node accepts, and on its history and log. */
  readonly limits?: {
    readonly pendingWrites?: number
    readonly pendingBytes?: number
    readonly pendingReads?: number
    readonly uncommittedBytes?: number
    readonly inflightBytes?: number
    readonly logWindowBytes?: number
    readonly historyRevisions?: number
    readonly historyBytes?: number
    readonly logEntries?: number
    readonly logBytes?: number
    readonly snapshotBytesPerSecond?: number
    readonly valueBytes?: number
  } | undefined
}

/** The options of `open`. */
export type OpenOptions = NodeOptions | MemoryOptions
