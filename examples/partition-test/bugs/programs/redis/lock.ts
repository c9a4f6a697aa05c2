/** A lock with a TTL, with ioredis. Bug: a process that no longer holds it deletes it. */
import { Redis } from "ioredis"
import { randomUUID } from "node:crypto"

const redis = new Redis()
const deleteOwn = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end"

export const ttlMs = 10_000

/** Runs `work` unless another process has the lock. `work` can ask whether it still holds it. */
export const tryWithLock = async (work: (isHeld: () => Promise<boolean>) => Promise<void>): Promise<void> => {
  const token = randomUUID()
  if (await redis.set("lock", token, "PX", ttlMs, "NX") === null) return
  await work(async () => await redis.get("lock") === token)
  await (process.env["BUG"] ? redis.del("lock") : redis.eval(deleteOwn, 1, "lock", token))
}
