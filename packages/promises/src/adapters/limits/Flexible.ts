/** A limiter for rate-limiter-flexible. */
import type { DistKv } from "../../api/DistKv.ts"
import { invalid } from "../Checks.ts"
import { type Count, Counters } from "./Counters.ts"
import type { LimiterOptions } from "./Options.ts"

type StoreAbstract = new(settings: object) => {
  readonly points: number
  readonly blockDuration: number
  readonly blockOnConsumed?: number
  penalty(name: string, points?: number, options?: object): Promise<unknown>
}

/**
 * A class of limiters for rate-limiter-flexible, which is the second argument. It takes the options of that library's
 * limiters, without `storeClient`.
 */
export const flexibleLimiter = <Settings, Limiter>(
  kv: DistKv | PromiseLike<DistKv>,
  library: {
    readonly RateLimiterMemcache: new(settings: Settings) => Limiter
    readonly RateLimiterRes: new(remaining: number, msBeforeNext: number, consumed: number, isFirst: boolean) => object
  },
  options: LimiterOptions = {}
): new(settings: Omit<Settings, "storeClient">) => Limiter => {
  const counters = new Counters("flexibleLimiter", kv, options)
  const { RateLimiterMemcache, RateLimiterRes } = { ...library }
  if (typeof RateLimiterMemcache !== "function" || typeof RateLimiterRes !== "function") {
    throw invalid("flexibleLimiter needs the module rate-limiter-flexible as its second argument")
  }
  // The library declares `RateLimiterStoreAbstract`, but exports only its subclasses.
  return class RateLimiterDistKv extends (Object.getPrototypeOf(RateLimiterMemcache) as StoreAbstract) {
    /** The library passes the options on to `_upsert`, which could not otherwise tell a penalty from a request. */
    override penalty(name: string, points?: number, given?: object): Promise<unknown> {
      return super.penalty(name, points, { ...given, isPenalty: true })
    }

    _upsert(
      name: string,
      points: number,
      durationMs: number,
      replaces: boolean,
      given?: { readonly isPenalty?: true }
    ): Promise<Count> {
      const key = counters.locate(name)
      const windowMs = durationMs > 0 ? durationMs : Infinity
      if (replaces) return counters.put(key, points, windowMs)
      if (given?.isPenalty === true) return counters.add(key, points, windowMs, Infinity)
      const limit = Math.max(this.points, this.blockOnConsumed ?? 0)
      // The library blocks a key at the very hit that passes the limit, which a deferred sum could be.
      return counters.add(key, points, windowMs, limit, this.blockDuration > 0 || limit > this.points)
    }

    _get(name: string): Promise<Count | null> {
      return counters.read(counters.locate(name))
    }

    _delete(name: string): Promise<boolean> {
      return counters.reset(counters.locate(name))
    }

    _getRateLimiterRes(_: string, points: number, { hits, leftMs }: Count): object {
      return new RateLimiterRes(
        Math.max(0, this.points - hits),
        leftMs === Infinity ? -1 : leftMs,
        hits,
        hits === points
      )
    }
  } as unknown as new(settings: Omit<Settings, "storeClient">) => Limiter
}
