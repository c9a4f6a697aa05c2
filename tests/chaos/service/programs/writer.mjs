// A service that connects to Redis for each request. With HANGS it ignores SIGTERM, and may keep a connection open.
import { Redis } from "ioredis"
import { appendFileSync } from "node:fs"
import { createServer } from "node:http"

const { ACKNOWLEDGED, HANGS, PORT, REDIS_URL } = process.env
const connect = () => new Redis(REDIS_URL, { retryStrategy: () => null }).on("error", console.error)

/** Adds an id, notes that this was acknowledged, and returns all ids. */
const write = async () => {
  const [redis, id] = [connect(), crypto.randomUUID()]
  try {
    await redis.sadd("written", id)
    appendFileSync(ACKNOWLEDGED, `${id}\n`)
    return await redis.smembers("written")
  } finally {
    redis.disconnect()
  }
}

createServer(({ url }, response) => {
  if (url === "/health") return void response.end()
  write().then((ids) => response.end(JSON.stringify(ids)), (error) => response.writeHead(500).end(String(error)))
}).listen(Number(PORT), "127.0.0.1")

if (HANGS === "connected") connect()
process.on("SIGTERM", () => {
  if (HANGS === undefined) void write().then(() => process.exit())
})
process.on("SIGUSR2", () => process.exit())
