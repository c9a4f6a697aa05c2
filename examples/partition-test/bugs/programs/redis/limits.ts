/** A correct limit of three tries a day, with rate-limiter-flexible. */
import { Redis } from "ioredis"
import { RateLimiterRedis, RateLimiterRes } from "rate-limiter-flexible"

const limiter = new RateLimiterRedis({ storeClient: new Redis(), points: 3, duration: 86_400 })

export const isAllowed = (user: string): Promise<boolean> =>
  limiter.consume(user).then(() => true, (error) => error instanceof RateLimiterRes ? false : Promise.reject(error))
