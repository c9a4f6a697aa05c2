/** The public types of `program`. */
import type { DistKv } from "../api/DistKv.ts"

/** The options of `program`. */
export interface ProgramOptions {
  /** Variables that the program gets beside the test's own. Undefined removes one. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined
  /** Stands in for the program's `fetch`. Without it, an outgoing request fails the exploration. */
  readonly fetch?: ((input: string | URL | Request, init?: RequestInit) => Response | PromiseLike<Response>) | undefined
  /**
   * Lets each node serve the Redis protocol to its program, at `REDIS_URL`, `kv.redisUrl` and port 6379 of any host.
   * Default: false.
   */
  readonly redis?: boolean | undefined
}

/** A program that runs on one simulated node. */
export interface App<Module = Record<string, unknown>> {
  /**
   * Sends a request to the program's first HTTP server, or to the one with the URL's port. It follows no redirect. A
   * status from 500 on rejects with an error named `ServerError`, which has `status` and `response`.
   */
  readonly fetch: (input: string | URL | Request, init?: RequestInit) => Promise<Response>
  /** The exports of the program's entry file. */
  readonly module: Module
  /** The node's store, for example to add a job, or to look at the data in `verify`. */
  readonly kv: DistKv
}
