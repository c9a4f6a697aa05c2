// An ordinary service on Redis. It knows nothing of distkv.
import express from "express"
import { Redis } from "ioredis"

const redis = new Redis(process.env.REDIS_URL)

const server = express()
  .get("/readyz", async (_, response) => response.send(await redis.ping()))
  .post("/visits", async (_, response) => response.json(await redis.incr("visits")))
  .listen(3000)

process.once("SIGTERM", () => server.close(() => void redis.quit()))
