/** The option `redis` on one node: its checks, logins and limits. */
import { isFull, makeIdentity, programFile, readOutput } from "@distkv/harness"
import { once } from "node:events"
import { readFileSync, statSync, writeFileSync } from "node:fs"
import { inspect } from "node:util"
import { assert, expect, it } from "vitest"
import { connect, type DistKv, open, type OpenOptions } from "../../src/index.ts"
import { closeAtEnd, makeDirectory, openForTest, quick, rejection } from "../Stores.ts"
import { administer, connectClient, connectSocket, exchange, withoutPassword } from "./Sockets.ts"

const redis = { port: 0 }
const MiB = 1024 * 1024
const noAuth = "-NOAUTH Authentication required."

it("a store in memory serves Redis, apart from its own keys, and closes a connection that speaks something else", async () => {
  const kv = await openForTest({ memory: true, logLevel: "none", redis })
  assert.match(kv.redisUrl!, /^redis:\/\/127\.0\.0\.1:\d+$/)
  // Until Redis has started, a busy process may end its input so late that it seems to have given up.
  assert.strictEqual(await connectClient(kv).dbsize(), 0)
  assert.deepStrictEqual(await exchange(kv, "SET a 1", "*x", "SET a 2"), [
    "+OK",
    "-ERR Protocol error: invalid multibulk length"
  ])
  assert.deepStrictEqual(await exchange(kv, "POST / HTTP/1.1", "", "SET a 3"), [])
  assert.deepStrictEqual(await exchange(kv, "GET a", "QUIT", "SET a 4"), ["$1", "1", "+OK"])
  assert.match((await exchange(kv, "AUTH old"))[0]!, /without any password configured/)
  assert.isNull(await kv.get("a"))
  const counts = await exchange(kv, ...Array.from({ length: 5000 }, () => "INCR a"))
  assert.deepStrictEqual(counts, Array.from({ length: 5000 }, (_, i) => `:${i + 2}`))
  const taken = { port: Number(new URL(kv.redisUrl!).port) }
  assert.include(
    (await rejection("InvalidRequest", open({ memory: true, redis: taken }))).message,
    "choose another address"
  )
  assert.notProperty(await openForTest(), "redisUrl")
})

it.for<[unknown, string]>([
  [6379, "redis must be true, or"],
  [{ prot: 1 }, 'redis has no option "prot"'],
  [{ port: Number.NaN }, "redis.port must be"],
  [{ port: 0, host: "" }, "redis.host must be"],
  [{ port: 0, host: "0.0.0.0" }, "without TLS"],
  [{ port: 0, maxMemory: "plenty" }, "redis.maxMemory must be"],
  [{ port: 0, containerMemory: 512 }, "at least 64MiB"],
  [{ port: 0, policy: "lfu" }, "redis.policy must be"]
])("redis: %j is refused", async ([redis, text]) => {
  for (const place of [{ memory: true }, { dataDir: makeDirectory() }]) {
    assert.include((await rejection("InvalidRequest", open({ ...place, redis } as OpenOptions))).message, text)
  }
})

it("containerMemory takes the place of the cgroup's limit", async () => {
  const kv = await openForTest({ memory: true, logLevel: "none", redis: { port: 0, containerMemory: "512MiB" } })
  assert.strictEqual((await exchange(kv, "CONFIG GET maxmemory")).at(-1), String(78 * MiB))
})

it.each([
  { containerMemory: "512MiB", redis: { port: 0 } },
  { containerMemory: 512 * MiB, redis: { port: 0, containerMemory: "2GiB" } }
])("so does the node's own option, which wins (%o)", async (options) => {
  const kv = await openForTest({ ...quick, dataDir: makeDirectory(), ...options })
  assert.strictEqual((await exchange(kv, "CONFIG GET maxmemory")).at(-1), String(78 * MiB))
})

it("keys beyond the store's limits outlast a restart, and show in the status and the metrics", async () => {
  const options = { ...quick, dataDir: makeDirectory(), redis }
  const [key, value] = ["k".repeat(5000), Buffer.alloc(3 * MiB, "00ff0d0a80", "hex")]
  const first = await openForTest(options)
  await connectClient(first).set(key, value)
  await first.close()
  const kv = await openForTest({ ...options, thread: true, http: { port: 0 } })
  assert.isTrue((await connectClient(kv).getBuffer(key))?.equals(value))
  for (const store of [kv, closeAtEnd(await connect({ endpoints: [kv.url!], webSocket: false }))]) {
    const { nodeId, redis } = await store.status()
    assert.deepInclude(redis, {
      url: withoutPassword(kv).redisUrl,
      owner: nodeId,
      problem: null,
      keys: 1,
      connections: 1
    })
  }
  assert.include(await (await fetch(`${kv.url}/metrics`)).text(), "\ndistkv_redis_keys 1\n")
})

it("once the cluster has tokens, a client needs one that may write the prefix, for as long as that is valid", async () => {
  const dataDir = makeDirectory()
  const kv = await openForTest({ ...quick, dataDir, redis, http: { port: 0 } })
  const { create, revoke } = administer(kv, dataDir)
  const early = connectClient(withoutPassword(kv))
  await early.set("a", "1")
  const token = await create({ name: "app", role: "write", prefixes: ["redis/"] })
  await expect(early.get("a")).rejects.toThrow("closed")
  const others = [
    await create({ name: "reader", role: "read" }),
    await create({ name: "narrow", role: "write", prefixes: ["redis/log/"] })
  ]
  for (const wrong of [...others, "wrong"]) {
    const replies = await exchange(kv, `AUTH ${wrong}`, `HELLO 3 AUTH default ${wrong}`, "GET a")
    assert.deepStrictEqual(replies.map((line) => line.split(" ")[0]), ["-WRONGPASS", "-WRONGPASS", "-NOAUTH"])
  }
  const replies = await exchange(kv, "INCR a", `AUTH ${token}`, "INCR a", "RESET", "INCR a")
  assert.deepStrictEqual(replies, [noAuth, "+OK", ":2", "+RESET", noAuth])
  assert.strictEqual((await exchange(kv, `HELLO 3 SETNAME auth AUTH default ${token}`, "GET b")).at(-1), "_")
  assert.match((await exchange(kv, "*1", "$100000"))[0]!, /Protocol error/)
  const subscriber = connectClient(withoutPassword(kv), { password: token })
  await subscriber.subscribe("news")
  await Promise.all([once(subscriber, "end"), revoke("app")])
})

it("redisUrl outlasts the first token, and its password shows nowhere, opens nothing else, and ends with the store", async () => {
  const [dataDir, lines] = [makeDirectory(), [] as Array<unknown>]
  const options = { ...quick, dataDir, redis, http: { port: 0 } }
  const kv = await openForTest({ ...options, logLevel: "debug", log: (line) => void lines.push(line) })
  const [early, { password }] = [connectClient(kv), new URL(kv.redisUrl!)]
  await early.incr("a")
  await administer(kv, dataDir).create({ name: "reader", role: "read" })
  assert.deepStrictEqual(await exchange(kv, "INCR a"), [noAuth])
  assert.deepStrictEqual([await early.incr("a"), await connectClient(kv).incr("a")], [2, 3])
  assert.include(JSON.stringify(lines), "serving Redis")
  assert.notInclude(
    JSON.stringify([lines, await kv.status(), await early.info(), await early.client("LIST")]),
    password
  )
  assert.notInclude(`${inspect(kv)} ${JSON.stringify(kv)}`, password)
  const headers = { authorization: `Bearer ${password}` }
  assert.strictEqual((await fetch(`${kv.url}/v1/kv/a`, { headers })).status, 401)
  await kv.close()
  assert.match((await exchange(await openForTest(options), `AUTH ${password}`))[0]!, /^-WRONGPASS/)
})

it("a shared directory keeps its password in a private file, and does not use a damaged one", async () => {
  const options = { ...quick, dataDir: makeDirectory(), redis, shared: true }
  const file = `${options.dataDir}/redis.password`
  const readPassword = async (): Promise<string> => {
    await using kv = await open(options)
    return new URL(kv.redisUrl).password
  }
  assert.strictEqual(await readPassword(), await readPassword())
  assert.strictEqual(statSync(file).mode & 0o077, 0)
  writeFileSync(file, "")
  assert.match(await readPassword(), /^dkv_redis_\w{64}$/)
})

it("behind a proxy, every client needs a token, and waits for its rate limit", async () => {
  const dataDir = makeDirectory()
  const kv = await openForTest({ ...quick, dataDir, redis, http: { port: 0 }, insecureHttp: true, rateLimit: 20 })
  assert.deepStrictEqual(await exchange(kv, "PING"), [noAuth])
  const token = await administer(kv, dataDir).create({ name: "app", role: "write" })
  const began = performance.now()
  assert.strictEqual((await exchange(kv, `AUTH ${token}`, ...Array.from({ length: 30 }, () => "INCR a"))).at(-1), ":30")
  assert.isAbove(performance.now() - began, 490)
})

it("with tls, the port serves only TLS", async () => {
  const { cert, key } = makeIdentity(makeDirectory(), "node", { names: "IP:127.0.0.1" })
  const kv = await openForTest({ ...quick, dataDir: makeDirectory(), redis, tls: { certFile: cert, keyFile: key } })
  assert.match(kv.redisUrl!, /^rediss:/)
  assert.notInclude(await exchange(kv, "INCR a"), ":1")
  assert.strictEqual(await connectClient(kv, { tls: { ca: readFileSync(cert) } }).incr("a"), 1)
})

// The remaining tests take long.
it.runIf(isFull)(
  "the store goes on beside an endless script, a full key space and a client that never reads",
  async () => {
    const kv = await openForTest({ ...quick, dataDir: makeDirectory(), redis: { port: 0, maxMemory: 4 * MiB } })
    const client = connectClient(kv)
    const sets = await Promise.allSettled(Array.from({ length: 6 }, (_, i) => client.set(`k${i}`, Buffer.alloc(MiB))))
    assert.match(String((sets.at(-1) as PromiseRejectedResult).reason), /OOM/)
    connectSocket(kv).write("GET k0\r\n".repeat(100_000))
    let failure: unknown
    void client.eval("redis.call('DEL', 'k1') while true do end", 0).catch((error: unknown) => failure = error)
    for (let i = 0; i < 10; i++) await kv.withLock("lock", () => kv.set("own", String(i)))
    assert.isUndefined(failure)
    assert.strictEqual(await client.del("k1"), 1)
    assert.instanceOf(failure, Error)
  }
)

it.runIf(isFull)("near the quota, growing gets OOM, the store goes on, and deleting makes room again", async () => {
  const kv = await openForTest({ ...quick, dataDir: makeDirectory(), redis, storage: { quotaBytes: 64 * MiB } })
  const [client, value] = [connectClient(kv), Buffer.alloc(200_000)]
  for (let round = 0; round < 3; round++) {
    let length = 0
    const fill = async (): Promise<never> => {
      while (true) length = await client.rpush("jobs", value)
    }
    await expect(fill()).rejects.toThrow("OOM")
    // The history of the earlier rounds must give way.
    assert.isAbove(length * value.length, 12 * MiB)
    await kv.set("own", value)
    while (length-- > 0) assert.isNotNull(await client.lpopBuffer("jobs"))
    // Each round needs a new value, because setting the same one again is allowed without room.
    await expect.poll(() => client.set("a", round), { timeout: 30_000 }).toBe("OK")
  }
  // Much more than the quota passes through a small key space.
  for (let i = 0; i < 700; i++) await client.set(`k${i % 10}`, value)
}, 600_000)

it("near the quota, deleted values give way after a restart too, and newer history stays", async () => {
  const options = { ...quick, dataDir: makeDirectory(), redis, storage: { quotaBytes: 32 * MiB } }
  const first = await openForTest(options)
  const value = Buffer.alloc(MiB / 2)
  // Redis needs 6.4 MiB of room, and the store itself cuts only a history that is larger than its room.
  for (let i = 0; i < 54; i++) await first.compact((await first.set(`${i < 7 ? "old" : "kept"}/${i}`, value)).revision)
  const refused = connectClient(first)
  await expect.poll(() => refused.incr("a").catch(String), { timeout: 20_000 }).toContain("OOM")
  refused.disconnect()
  await first.close()

  const withoutRedis = await openForTest({ ...quick, dataDir: options.dataDir, storage: options.storage })
  await withoutRedis.deleteRange({ prefix: "old/" })
  const { revision } = await withoutRedis.set("own", "earlier")
  await withoutRedis.set("own", "later")
  await withoutRedis.close()

  const kv = await openForTest(options)
  const client = connectClient(kv)
  await expect.poll(() => client.set("b", "new"), { timeout: 20_000 }).toBe("OK")
  assert.strictEqual((await kv.get("own", { atRevision: revision }))?.text(), "earlier")
}, 60_000)

it.runIf(isFull)("a backup that is taken while an image is written restores whole (I167)", async () => {
  const [dataDir, folder] = [makeDirectory(), makeDirectory()]
  // With such small pieces, the image takes about a thousand commits.
  const options = { ...quick, redis, settings: { limits: { valueBytes: 16 * 1024 } } }
  const kv = await openForTest({ ...options, dataDir, http: { port: 0 } })
  const client = connectClient(kv)
  const hasPieces = async (store: DistKv) => (await store.list({ prefix: "redis/image/", limit: 1 })).entries.length > 0
  const valueOf = (i: number): string => `${i} `.padEnd(8000, `${i}`)
  let [acknowledged, isOver] = [0, false]
  const append = async (): Promise<void> => {
    const values = Array.from({ length: 10 }, (_, i) => valueOf(acknowledged + i))
    await client.multi().rpush("list", ...values).incrby("length", values.length).exec()
    acknowledged += values.length
  }
  while (!await hasPieces(kv)) await append()
  await append()
  const least = acknowledged
  const backup = fetch(`${kv.url}/v1/snapshot`).then((response) => response.bytes()).finally(() => isOver = true)
  while (!isOver) await append()
  writeFileSync(`${folder}/backup`, await backup)
  await kv.close()
  const restore = ["restore", `${folder}/backup`, "--data-dir", `${folder}/data`]
  assert.include(await readOutput([process.execPath, programFile, ...restore]), "restored 0 keys and 2 Redis keys")
  const plain = await openForTest({ ...quick, dataDir: `${folder}/data` })
  assert.deepStrictEqual([await hasPieces(plain), await plain.get("redis/image")], [true, null], "an unfinished image")
  await plain.close()
  const restored = connectClient(await openForTest({ ...options, dataDir: `${folder}/data` }))
  const list = await restored.lrange("list", 0, -1)
  assert.isAtLeast(list.length, least)
  assert.strictEqual(await restored.get("length"), String(list.length))
  assert.isTrue(list.every((value, i) => value === valueOf(i)))
}, 600_000)
