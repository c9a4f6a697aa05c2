/** The subjects of benchmarks: clusters, which are paused while another one is measured, and their loads. */

/** One kind of load. */
export interface Level {
  /** The number of clients. Each waits for its reply before the next call. */
  readonly clients: number
  /** The number of keys. Each call picks one at random. */
  readonly keys: number
  /** The prefix of the keys. `fill` writes keys with `commonPrefix`. */
  readonly prefix: string
  readonly valueBytes: number
  /** The fraction of calls that read. The others write. */
  readonly reads: number
  /** The consistency of reads. `stale` is etcd's `serializable`. */
  readonly consistency: "linearizable" | "stale"
  /** Each call takes and releases a lock, with a new lease or with one that the client keeps. */
  readonly lock?: "new" | "kept"
  /** Each call moves 1 between two keys, with the transactions of the client or with a loop over guards. */
  readonly transfer?: "function" | "handwritten"
}

/** The prefix of all loads that need no keys of their own. */
export const commonPrefix = "key-"

/** Writes of 256 bytes to 10,000 keys. */
export const writesBy = (clients: number): Level => ({
  clients,
  keys: 10_000,
  prefix: commonPrefix,
  valueBytes: 256,
  reads: 0,
  consistency: "linearizable"
})

/** Writes of another size by 64 clients, to keys of their own. Large values get fewer keys, to fit on any disk. */
export const writesOf = (valueBytes: number): Level => ({
  ...writesBy(64),
  prefix: `${valueBytes}-`,
  valueBytes,
  keys: Math.min(10_000, Math.floor(2 ** 28 / valueBytes))
})

/** Reads of 10,000 keys of 256 bytes, all of which exist. */
export const readsBy = (clients: number, consistency: Level["consistency"]): Level => ({
  ...writesBy(clients),
  reads: 1,
  consistency
})

/** Milliseconds. */
export interface Latency {
  readonly p50: number
  readonly p90: number
  readonly p99: number
  readonly p999: number
  readonly max: number
}

export interface LoadResult {
  /** Calls that succeeded. */
  readonly operations: number
  /** Calls that failed, or whose outcome is unknown. */
  readonly errors: number
  readonly seconds: number
  /** Not corrected for coordinated omission. */
  readonly latency: Latency
  /** The processor time of a generator that measures its own, for all calls. */
  readonly generatorMicros?: number
  /** The text of the first error, from a generator that tells it. */
  readonly firstError?: string
}

/**
 * Rounds the number of clients so that all nodes get equally many. `wrk` requires that, and the other generators get
 * the same number.
 */
export const roundClients = (clients: number, nodes: number): number =>
  clients < nodes ? 1 : Math.floor(clients / nodes) * nodes

/** A process whose processor time is measured. */
export interface Measured {
  readonly name: string
  readonly pid: number
}

/** Processes that belong together. */
export interface Cluster {
  readonly name: string
  /** Starts it with empty data. */
  readonly start: () => Promise<void>
  /** Resolves once all nodes are healthy and a leader accepts writes. It is called before each measurement. */
  readonly ready: () => Promise<void>
  /** Writes the keys from index `from` up to `keys`, before the first load that reads them. */
  readonly fill: (keys: number, valueBytes: number, from?: number) => Promise<void>
  /** The leader's process first. */
  readonly processes: () => ReadonlyArray<Measured>
  readonly stop: () => Promise<void>
}

/** A cluster whose nodes can be killed and restarted. */
export interface Restarting extends Cluster {
  /** The nodes' ids, the leader's first. */
  readonly ids: () => ReadonlyArray<string>
  /** The data directories. */
  readonly folders: () => ReadonlyArray<string>
  readonly kill: (id: string) => Promise<void>
  /** Restarts a killed node, and waits until it listens. */
  readonly restart: (id: string) => Promise<void>
  /** Waits until every node answers a linearizable read of the first key, which must exist. */
  readonly serves: () => Promise<void>
}

/** A way to load a cluster. */
export interface Contender {
  readonly name: string
  /** One line for the report that describes the system and its load generator. */
  readonly describe: string
  /** The clusters that it needs. The processor time of all counts; the first one's leader is listed first. */
  readonly clusters: ReadonlyArray<Cluster>
  readonly load: (level: Level, ms: number) => Promise<LoadResult>
}

/** The nodes that the clients call. */
export type At = "leader" | "all"
