/** One export at a time, with node-redis. Bug: `SETNX` and then `EXPIRE`, so a crash leaves a key without a TTL. */
import { redis } from "./client.ts"

const acquire = async (): Promise<boolean> => {
  if (!process.env["BUG"]) {
    return await redis.set("busy", "yes", { condition: "NX", expiration: { type: "EX", value: 30 } }) === "OK"
  }
  if (await redis.setNX("busy", "yes") === 0) return false
  await redis.expire("busy", 30)
  return true
}

export const runExport = async (): Promise<void> => {
  if (!await acquire()) throw new Error("another export runs")
  await redis.incr("exports")
  await redis.del("busy")
}
