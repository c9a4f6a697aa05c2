/** A program of the fifth release that uses the options that it added to `open`. */
import { drawPort } from "@distkv/harness"
import { type DistKv, open, type RedisOptions } from "@distkv/promises"
import { Redis } from "ioredis"
import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { afterAll, assert, expect, it } from "vitest"
import { eventually } from "./Store.ts"

const host = "127.0.0.1"
const folder = mkdtempSync(join(tmpdir(), "distkv-fifth-"))
afterAll(() => rmSync(folder, { recursive: true }))

const place = (name: string) => ({ dataDir: join(folder, name), logLevel: "none" } as const)

const connectRedis = ({ redisUrl }: DistKv): Redis & Disposable => {
  const client = new Redis(redisUrl!)
  return Object.assign(client, { [Symbol.dispose]: () => client.disconnect() })
}

it("a client of Redis finds its keys again after a restart", async () => {
  const redis: RedisOptions = { host, port: await drawPort(), maxMemory: 2 ** 24 }
  {
    await using kv = await open({ ...place("redis"), redis })
    expect(new URL(kv.redisUrl)).toMatchObject({ protocol: "redis:", host: `${host}:${redis.port}` })
    assert.isNotEmpty(new URL(kv.redisUrl).password)
    using client = connectRedis(kv)
    const replies = await client.multi().set("text", "1", "EX", 3600).hset("hash", "a", "1").rpush("list", "a").exec()
    assert.deepStrictEqual(replies, [[null, "OK"], [null, 1], [null, 1]])
    await client.pipeline().sadd("set", "a").zadd("ranks", 2, "a").xadd("stream", "1-1", "a", "1").exec()
    assert.strictEqual(await client.eval("return redis.call('INCRBY', KEYS[1], ARGV[1])", 1, "text", 4), 5)
    await expect(client.call("NOSUCHCOMMAND")).rejects.toThrow("unknown command")
    assert.isNull(await kv.get("text"))
    await eventually(async () => (await kv.status()).redis).toMatchObject({
      ...{ url: `redis://${host}:${redis.port}`, owner: (await kv.status()).nodeId, problem: null, keys: 6 },
      ...{ usedMemory: expect.any(Number), maxMemory: 2 ** 24, connections: 1, commands: expect.any(Number) },
      unknownCommands: expect.arrayContaining([expect.stringMatching(/nosuchcommand/i)])
    })
    await eventually(async () => (await kv.metrics()).diskFreeBytes).toBeGreaterThan(0)
  }
  await using kv = await open({ ...place("redis"), redis, thread: true })
  using client = connectRedis(kv)
  const reads = client.pipeline().get("text").hgetall("hash").lpop("list").smembers("set").zscore("ranks", "a")
  const replies = await reads.xlen("stream").exec()
  assert.deepStrictEqual(replies!.map(([, reply]) => reply), ["5", { a: "1" }, "a", ["a"], "2", 1])
  assert.closeTo(await client.ttl("text"), 3600, 300)
})

it.each(
  [
    ["noeviction", { refusesExpiring: true, refusesLasting: true }],
    ["volatile-lru", { refusesExpiring: false, refusesLasting: true }],
    ["allkeys-lru", { refusesExpiring: false, refusesLasting: false }]
  ] as const
)("at maxMemory, the policy %s decides which writes are refused", async (policy, expected) => {
  await using kv = await open({ memory: true, logLevel: "none", redis: { port: 0, maxMemory: 2 ** 20, policy } })
  using client = connectRedis(kv)
  /** Writes twice as much as fits. */
  const isRefused = async (name: string, ...options: Array<string>): Promise<boolean> => {
    try {
      for (let at = 0; at < 32; at++) await client.call("SET", name + at, "x".repeat(2 ** 16), ...options)
      assert.isBelow(await client.dbsize(), 32)
      return false
    } catch (error) {
      assert.match(String(error), /OOM/)
      return true
    }
  }
  const refusesExpiring = await isRefused("expiring", "EX", "3600")
  assert.deepStrictEqual({ refusesExpiring, refusesLasting: await isRefused("lasting") }, expected)
})

it("with countDowntime, a key expires while its node is down", async () => {
  const options = { ...place("downtime"), countDowntime: true, redis: false }
  await using first = await open(options)
  assert.isUndefined(first.redisUrl)
  await Promise.all([first.set("short", "1", { ttl: "3s" }), first.set("long", "1", { ttl: "1h" })])
  const endsAt = Date.now() + 3000
  await first.close()
  await eventually(Date.now).toBeGreaterThan(endsAt + 500)
  await using second = await open(options)
  assert.deepStrictEqual([await second.get("short"), (await second.get("long"))?.text()], [null, "1"])
})

it("with a long backupInterval, a write reaches the bucket when its replica closes", async () => {
  const bucket = pathToFileURL(join(folder, "bucket"))
  mkdirSync(bucket)
  const port = await drawPort()
  const options = {
    ...{ raft: { host, port }, peers: [`${host}:${port}`], expect: 1, secret: crypto.randomUUID() },
    ...{ ephemeral: true, thread: false, backup: bucket.href, backupInterval: "1h", takeoverAfter: "never" } as const
  }
  await using first = await open({ ...options, ...place("first") })
  await eventually(async () => (await first.status()).backup?.revision).toBeTypeOf("number")
  const { revision } = await first.set("a", "1")
  await eventually(async () => (await first.status()).backup?.ageMs).toBeGreaterThan(2000)
  const { backup, upgrade } = await first.status()
  assert.isBelow(backup!.revision!, revision)
  assert.isUndefined(upgrade, "a new cluster has nothing to roll back to")
  await first.close()
  await using second = await open({ ...options, ...place("second") })
  assert.strictEqual((await second.get("a"))?.text(), "1")
})
