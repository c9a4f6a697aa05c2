/** A store for express-rate-limit. */
import type { DistKv } from "../../api/DistKv.ts"
import { toTtl } from "../Checks.ts"
import { type Count, Counters } from "./Counters.ts"
import type { LimiterOptions } from "./Options.ts"

/** What express-rate-limit expects of a store. */
export interface RateLimitStore {
  readonly prefix: string
  readonly init: (options: { readonly windowMs: number; readonly limit?: unknown }) => void
  readonly increment: (key: string) => Promise<{ totalHits: number; resetTime: Date }>
  readonly get: (key: string) => Promise<{ totalHits: number; resetTime: Date } | undefined>
  readonly decrement: (key: string) => Promise<void>
  readonly resetKey: (key: string) => Promise<void>
}

const toInfo = ({ hits, leftMs }: Count, least: number): { totalHits: number; resetTime: Date } => ({
  totalHits: Math.max(hits, least),
  resetTime: new Date(Date.now() + toTtl(leftMs))
})

/** A store for one limiter of express-rate-limit: `rateLimit({ store: rateLimitStore(kv) })`. */
export const rateLimitStore = (kv: DistKv | PromiseLike<DistKv>, options: LimiterOptions = {}): RateLimitStore => {
  const counters = new Counters("rateLimitStore", kv, options)
  let windowMs = 60_000
  let limit = Infinity
  return {
    prefix: counters.prefix,
    init: (given) => {
      windowMs = given.windowMs
      // A function gives each request its own limit, which the store is not told.
      limit = typeof given.limit === "number" ? given.limit : Infinity
    },
    increment: async (key) => toInfo(await counters.add(counters.locate(key), 1, windowMs, limit), 1),
    get: async (key) => {
      const count = await counters.read(counters.locate(key))
      return count === null ? undefined : toInfo(count, 0)
    },
    decrement: async (key) => void await counters.refund(counters.locate(key), windowMs),
    resetKey: async (key) => void await counters.reset(counters.locate(key))
  }
}
