/** A program that gives `open` the options of Redis. */
import { drawPort, makeIdentity } from "@distkv/harness"
import { type DistKv, open, type RedisOptions } from "distkv/promises"
import { Redis } from "ioredis"
import { once } from "node:events"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, assert, expect, it } from "vitest"
import { eventually } from "./eventually.ts"

const host = "127.0.0.1"
const folder = mkdtempSync(join(tmpdir(), "distkv-options-"))
afterAll(() => rmSync(folder, { recursive: true }))

const openInMemory = (redis: RedisOptions = {}): Promise<DistKv> =>
  open({ memory: true, logLevel: "none", redis: { port: 0, ...redis } })

/** A client that does not reconnect. */
const connectRedis = (url: string | undefined): Redis & Disposable => {
  const client = new Redis(url!, { protocol: 2, enableReadyCheck: false, retryStrategy: () => null })
  return Object.assign(client, { [Symbol.dispose]: () => client.disconnect() })
}

/** Sends each line as a command, and compares its reply. */
const assertReplies = async (client: Redis, replies: ReadonlyArray<readonly [string, unknown]>): Promise<void> => {
  for (const [line, reply] of replies) {
    const [name, ...args] = line.split(" ")
    expect([line, await client.call(name!, ...args)]).toEqual([line, reply])
  }
}

it.each(["password", "passwordFile"])("with %s and insecureRedis, clients log in without TLS", async (option) => {
  const [password, passwordFile] = [crypto.randomUUID(), join(folder, "password.txt")]
  writeFileSync(passwordFile, `${password}\n`, { mode: 0o600 })
  const { cert, key } = makeIdentity(folder, "node", { authority: makeIdentity(folder, "ca"), names: `IP:${host}` })
  await using kv = await open({
    dataDir: join(folder, option),
    logLevel: "none",
    http: { host, port: 0 },
    tls: { certFile: cert, keyFile: key },
    insecureRedis: true,
    redis: option === "password" ? { port: 0, password } : { port: 0, passwordFile }
  })
  using client = connectRedis(`redis://${new URL(kv.redisUrl).host}`)
  await expect(client.incr("n")).rejects.toThrow("NOAUTH")
  await assertReplies(client, [[`AUTH ${password}`, "OK"], ["INCR n", 1]])
  using own = connectRedis(kv.redisUrl)
  assert.strictEqual(await own.incr("n"), 2)
})

it("at a maxMemory with a unit, the status names the problem and counts refused writes", async () => {
  await using kv = await openInMemory({ maxMemory: "1MiB" })
  using client = connectRedis(kv.redisUrl)
  const fill = async (): Promise<void> => {
    for (let at = 0; at < 32; at++) await client.set(`key${at}`, "x".repeat(2 ** 16))
  }
  await expect(fill()).rejects.toThrow("OOM")
  await eventually(async () => (await kv.status()).redis?.findings).toContainEqual(
    expect.objectContaining({
      kind: "memoryFull",
      severity: "critical",
      title: expect.any(String),
      remedy: expect.any(String)
    })
  )
  await eventually(async () => (await kv.status()).redis?.counters?.refusedWrites).toBe(1)
  expect((await kv.status()).redis).toMatchObject({ maxMemory: 2 ** 20, problem: expect.any(String) })
})

it("a script fails after scriptTimeout, and its changes are discarded", async () => {
  await using kv = await openInMemory({ scriptTimeout: "200ms" })
  using client = connectRedis(kv.redisUrl)
  const before = process.cpuUsage()
  await expect(client.eval("redis.call('SET', KEYS[1], 1) while true do end", 1, "a")).rejects.toThrow(/^ERR /)
  assert.isBelow(process.cpuUsage(before).user, 4_000_000, "the default is 5 s of CPU time")
  assert.isNull(await client.get("a"))
})

it("without a quorum, a connection is closed after outageTimeout", async () => {
  const [ports, secret] = [[await drawPort(), await drawPort(), await drawPort()], crypto.randomUUID()]
  const replicas = await Promise.all(ports.map((port) =>
    open({
      ...{ dataDir: join(folder, String(port)), raft: { host, port }, peers: ports.map((one) => `${host}:${one}`) },
      ...{ secret, expect: 3 },
      logLevel: "none",
      redis: { port: 0, outageTimeout: "1s" }
    })
  ))
  await using last = replicas.pop()!
  await Promise.all(replicas.map((replica) => replica.close()))
  using client = connectRedis(last.redisUrl)
  const sentAt = performance.now()
  await expect(client.incr("n")).rejects.toThrow("Connection is closed")
  assert.isBelow(performance.now() - sentAt, 29_000, "the default is 30 s")
})

it("subscribers get keyspace notifications and sharded messages", async () => {
  await using kv = await openInMemory({ notifyKeyspaceEvents: "E$" })
  using client = connectRedis(kv.redisUrl)
  using subscriber = connectRedis(kv.redisUrl)
  const receive = async (event: string, line: string, reply: unknown): Promise<unknown> =>
    (await Promise.all([once(subscriber, event), assertReplies(client, [[line, reply]])]))[0]
  await subscriber.subscribe("__keyevent@0__:set", "__keyspace@0__:a")
  assert.deepStrictEqual(await receive("message", "SET a 1", "OK"), ["__keyevent@0__:set", "a"])
  await client.config("SET", "notify-keyspace-events", "Kg")
  assert.deepStrictEqual(await receive("message", "DEL a", 1), ["__keyspace@0__:a", "del"])
  await subscriber.ssubscribe("news")
  assert.deepStrictEqual(await receive("smessage", "SPUBLISH news hello", 1), ["news", "hello"])
  await assertReplies(client, [["PUBSUB SHARDCHANNELS", ["news"]]])
  await subscriber.sunsubscribe("news")
  await assertReplies(client, [["PUBSUB SHARDNUMSUB news", ["news", 0]]])
})
