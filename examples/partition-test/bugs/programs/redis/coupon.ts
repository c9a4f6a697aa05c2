/** A coupon for the first customer, with ioredis. Bug: `EXISTS` and then `SET`. */
import { Redis } from "ioredis"

const redis = new Redis()

export const claim = async (customer: number): Promise<boolean> => {
  if (!process.env["BUG"]) return await redis.set("coupon", customer, "NX") === "OK"
  if (await redis.exists("coupon") === 1) return false
  await redis.set("coupon", customer)
  return true
}
