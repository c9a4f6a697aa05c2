// Counts its starts in Redis, and then runs until it is stopped. It opens a node unless `register` has done that.
import { createClient } from "redis"

const openNode = async () => {
  const { open } = await import("distkv/promises")
  return (await open({ dataDir: "data", thread: process.env.THREAD === "true", redis: { port: 0 } })).redisUrl
}

const client = createClient({ url: process.env.REDIS_URL ?? await openNode() }).on("error", () => {})
await client.connect()
console.log("start", await client.eval("return redis.call('INCR', 'starts')"))
if (process.argv[2] === "once") process.exit()
