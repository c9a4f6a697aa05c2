/** What an engine is given, and what it reports. */
import type { Settings, Subscribed } from "../keyspace/RunTable.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import type { MemoryBudget } from "../protocol/MemoryBudget.ts"

export type EvictionPolicy = "noeviction" | "volatile-lru" | "allkeys-lru"

/** A client just after a request that has written. */
export interface Writer {
  readonly settings: Settings
  /** True if they have changed since its state was last taken. */
  readonly hasNewSubscriptions: boolean
  readonly subscribed: Subscribed
}

/** Takes the engine's output. Its functions must not call the engine. */
export interface EngineHost {
  /**
   * The encoded answer to a client's request. Each request gets exactly one, in order. `writer` is set if the request
   * must not be executed again, and is valid during this call. A reply that `isIndependent` needs no commit of the
   * effects since `noteCommit`.
   */
  reply(client: number, bytes: Bytes, writer?: Writer, isIndependent?: boolean): void
  /**
   * An encoded message for a subscriber. It must keep its place among the replies. One that `isOfChange` comes with a
   * change of keys, which happens only once. Any other belongs to the running request.
   */
  push(client: number, bytes: Bytes, isOfChange: boolean): void
  /** `QUIT` or `CLIENT KILL` has disconnected the client. Its socket is to be closed after its earlier output. */
  close(client: number): void
  /** Tells that a request has emptied databases. */
  noteFlush?(description: string): void
  /** Reports `redis.log`, an unknown command (once for each name), memory above 80 %, and defects. */
  log(level: "debug" | "info" | "warning" | "error", message: string): void
}

export interface EngineOptions {
  readonly host: EngineHost
  /** In bytes, as `INFO` counts them. `Engine.limitKeys` can change it. */
  readonly maxMemory: number
  readonly policy: EvictionPolicy
  /** The events until `CONFIG SET` chooses others, as `parseEventClasses` returns them. Default: none. */
  readonly eventClasses?: string
  /** Default: `largestBudget`. */
  readonly budget?: MemoryBudget
  /** The time after which a script, or a search with a pattern, fails. Default: 5,000. */
  readonly timeLimitMs?: number
  /** The clock for that limit. Default: `performance.now`. */
  readonly monotonicMs?: () => number
  /** The clock by which commands are timed. Default: `performance.now`. */
  readonly elapsedMs?: () => number
  /** The CPU time of the thread, which is what that limit counts. Default: `monotonicMs`. */
  readonly cpuMs?: () => number
  /** How many small values stay unpacked between commands. Tests lower it, since they have few keys. */
  readonly mostOpenValues?: number
  /** Chooses for `SPOP`, eviction and the like. Default: `Math.random`. */
  readonly random?: () => number
}

/** All replicas have the same totals after the same effects. `bytes` is the `imageBytes` of `Usage`. */
export interface KeyTotals {
  readonly keys: number
  readonly bytes: number
}

export interface EngineStats {
  readonly keys: number
  /** The sums of `Usage`. */
  readonly usedMemory: number
  readonly imageBytes: number
  readonly clients: number
  readonly blockedClients: number
  /** These count from the creation of this engine. `CONFIG RESETSTAT` resets the first three. */
  readonly commands: number
  readonly hits: number
  readonly misses: number
  /** The commands that have entered `SLOWLOG`, and those that have got `OOM` for lack of memory or disk. */
  readonly slowCommands: number
  readonly refusedWrites: number
  readonly expiredKeys: number
  readonly evictedKeys: number
  /** The names of the missing commands that it has warned of. */
  readonly unknownCommands: ReadonlyArray<string>
}
