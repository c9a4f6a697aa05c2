/** Ways to count in a key that one connection has for itself, so that every reply is known in advance. */
import { createHash } from "node:crypto"
import { setTimeout as sleep } from "node:timers/promises"
import type { StrictClient } from "./RedisClient.ts"

/** Raises the key in database 0 from `n - 1` to `n`. */
export type Increment = (client: StrictClient, key: string, n: number) => Promise<void>

const stored = (n: number): string | null => n === 0 ? null : String(n)

const incr: Increment = (client, key, n) => client.check([["incr", key], n])

/** A read that ran again would see the write behind it. */
const pipeline: Increment = (client, key, n) =>
  client.check(
    [["get", key], stored(n - 1)],
    [["incr", key], n],
    [["get", key], stored(n)],
    [["exists", `${key}:flag`], 0],
    [["set", `${key}:flag`, n, "NX"], "OK"],
    [["getdel", `${key}:flag`], stored(n)],
    [["get", `${key}:flag`], null]
  )

/** The key has another value in each database. A pipeline begins in the database that the previous one has left. */
const select: Increment = async (client, key, n) => {
  await client.check(
    [["select", 0], "OK"],
    [["incr", key], n],
    [["select", 1], "OK"],
    [["get", key], stored(1 - n)],
    [["decr", key], -n],
    [["get", key], stored(-n)],
    [["select", 2], "OK"]
  )
  await client.check([["get", key], stored(1000 * (n - 1))], [["incrby", key, 1000], 1000 * n])
}

/** The replica holds such a large reply, and the journal only refers to it. */
const large: Increment = (client, key, n) => {
  const text = String(n).padEnd(10_000, ".")
  return client.check([["echo", text], text], [["incr", key], n])
}

const multi: Increment = (client, key, n) =>
  client.check(
    [["multi"], "OK"],
    [["get", key], "QUEUED"],
    [["incr", key], "QUEUED"],
    [["hincrby", `${key}:hash`, "n", 2], "QUEUED"],
    [["exec"], [stored(n - 1), n, 2 * n]],
    [["get", key], stored(n)]
  )

/** Most faults meet this transaction while it is open. */
const slowMulti: Increment = async (client, key, n) => {
  await client.check([["multi"], "OK"])
  await client.check([["incr", key], "QUEUED"])
  await sleep(20)
  await client.check([["get", key], "QUEUED"])
  await client.check([["exec"], [n, stored(n)]])
}

/** Each connection loads a script of its own, and only once. */
const script: Increment = async (client, key, n) => {
  const lua = `return {redis.call("get", KEYS[1]) or "none", redis.call("incr", KEYS[1])} -- ${key}`
  const sha = createHash("sha1").update(lua).digest("hex")
  if (n === 1) await client.check([["script", "load", lua], sha])
  await client.check([n % 4 === 0 ? ["eval", lua, 1, key] : ["evalsha", sha, 1, key], [stored(n - 1) ?? "none", n]])
}

export const increments: Readonly<Record<string, Increment>> = {
  incr,
  pipeline,
  select,
  large,
  multi,
  slowMulti,
  script
}
