/** A store for `@fastify/rate-limit`. */
import type { DistKv } from "../../api/DistKv.ts"
import { toTtl } from "../Checks.ts"
import { type Count, Counters } from "./Counters.ts"
import type { LimiterOptions } from "./Options.ts"

/** What `@fastify/rate-limit` expects of a store. */
export interface FastifyRateLimitStore {
  readonly incr: (
    key: string,
    callback: (error: Error | null, result?: { current: number; ttl: number }) => void,
    windowMs: number,
    max: number
  ) => void
  readonly read: FastifyRateLimitStore["incr"]
  readonly decr: FastifyRateLimitStore["incr"]
  readonly child: (settings: object) => FastifyRateLimitStore
}

interface Settings {
  readonly continueExceeding?: boolean
  readonly exponentialBackoff?: boolean
  readonly max?: unknown
  readonly timeWindow?: unknown
  readonly routeInfo?: { readonly method?: string | ReadonlyArray<string>; readonly url?: string }
}

/** All replicas must find the same name. A limiter from `createRateLimit` has no route, so its numbers name it. */
const nameLimiter = ({ max, routeInfo, timeWindow }: Settings): string => {
  if (routeInfo === undefined) return "global"
  if (routeInfo.url !== undefined) return `${String(routeInfo.method)} ${routeInfo.url}`
  return [max, timeWindow].map((one) => typeof one === "number" ? one : "some").join(" in ")
}

const makeStore = (counters: Counters, settings: Settings): FastifyRateLimitStore => {
  const name = nameLimiter(settings)
  const { continueExceeding = false, exponentialBackoff = false } = settings
  const adapt =
    (call: (key: string, windowMs: number, max: number) => Promise<Count | null>): FastifyRateLimitStore["incr"] =>
    (key, callback, windowMs, max) =>
      void call(counters.locate(name, key), windowMs, max)
        .then((count) => callback(null, { current: count?.hits ?? 0, ttl: count?.leftMs ?? 0 }), callback)
  return {
    incr: adapt(async (key, windowMs, max) => {
      if (!continueExceeding && !exponentialBackoff) return await counters.add(key, 1, windowMs, max)
      // Each refusal prolongs the window for all replicas, so none can stay in memory.
      const count = await counters.add(key, 1, windowMs, Infinity)
      if (count.hits <= max) return count
      const factor = continueExceeding ? 1 : 2 ** (count.hits - max - 1)
      return await counters.put(key, count.hits, toTtl(windowMs * factor))
    }),
    read: adapt((key) => counters.read(key)),
    decr: adapt((key, windowMs) => counters.refund(key, windowMs)),
    child: (own) => makeStore(counters, own)
  }
}

/** A store for `@fastify/rate-limit`: `app.register(rateLimit, { store: fastifyRateLimitStore(kv) })`. */
export const fastifyRateLimitStore = (
  kv: DistKv | PromiseLike<DistKv>,
  options: LimiterOptions = {}
): new(settings: object) => FastifyRateLimitStore => {
  const counters = new Counters("fastifyRateLimitStore", kv, options)
  return function createStore(settings: Settings) {
    return makeStore(counters, settings)
  } as unknown as new(settings: object) => FastifyRateLimitStore
}
