/** What `open` adds to the options of its node, for the local socket and for Redis. */
import type { Redacted } from "effect"

export interface LocalOptions {
  /** See `Greeting.terms` in `local/Protocol.ts`. Null if the node is not shared, and so serves only commands. */
  readonly terms: Redacted.Redacted | null
  /** The option `shutdownTimeout`. */
  readonly shutdownMs?: number | undefined
  /** Set by `distkv run`, whose node has no thread. True from SIGTERM or SIGINT on. */
  readonly isCommandStopping?: (() => boolean) | undefined
  /** Set with the option `redis`. */
  readonly redisPassword?: Redacted.Redacted | undefined
}
