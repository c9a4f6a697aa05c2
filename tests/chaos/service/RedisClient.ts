import { Redis } from "ioredis"

/** The client waits for its server, and repeats unanswered commands. Lost connections are expected. */
export const connectRedis = (url: string): Redis =>
  new Redis(url, { maxRetriesPerRequest: null, enableReadyCheck: false, retryStrategy: () => 200 }).on(
    "error",
    () => {}
  )
