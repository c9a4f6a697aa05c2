/** The options `redis.password` and `insecureRedis`. */
import { drawPort, makeIdentity, needTool, readOutput } from "@distkv/harness"
import { Redis } from "ioredis"
import { once } from "node:events"
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { inspect } from "node:util"
import { createClient } from "redis"
import { assert, expect, it, onTestFinished } from "vitest"
import { type LogEntry, open, type OpenOptions } from "../../src/index.ts"
import { startOwner } from "../sharing/User.ts"
import { makeDirectory, openForTest, quick, rejection } from "../Stores.ts"
import { administer, connectClient, connectSocket, exchange, withoutPassword } from "./Sockets.ts"

const password = "sésame:@/#1"
const redis = { port: 0, password }
const noAuth = "-NOAUTH Authentication required."
const wrong = "-WRONGPASS invalid username-password pair or user is disabled."
const patiently = { timeout: 60_000 }

const python = `import redis, sys
print(redis.Redis("127.0.0.1", int(sys.argv[1]), password=sys.argv[2]).execute_command("SELECT", 1))`

/** `SELECT` needs a login, but no quorum. */
const logInWithAll = async (port: number): Promise<void> => {
  const io = new Redis({ host: "127.0.0.1", port, password, enableReadyCheck: false, retryStrategy: () => null })
  onTestFinished(() => io.disconnect())
  assert.strictEqual(await io.select(1), "OK")
  io.disconnect()
  const node = createClient({ socket: { host: "127.0.0.1", port, reconnectStrategy: false }, password })
  onTestFinished(() => void (node.isOpen && node.destroy()))
  await (await node.connect()).select(1)
  node.destroy()
  assert.strictEqual(await readOutput(["/usr/bin/python3", "-c", python, String(port), password]), "True\n")
  const cli = ["redis-cli", "-h", "127.0.0.1", "-p", String(port), "--no-auth-warning", "-a", password] as const
  assert.strictEqual(await readOutput([...cli, "select", "1"]), "OK\n")
}

it("four clients log in before the first leader, with a quorum, and after its loss", async () => {
  needTool("redis-cli", "apt-get install redis-tools python3-redis")
  const ports = [await drawPort(), await drawPort()]
  const cluster = { ...quick, peers: ports.map((port) => `127.0.0.1:${port}`), expect: 2, secret: crypto.randomUUID() }
  const at = (port: number) => ({ ...cluster, dataDir: makeDirectory(), raft: { port }, redis })
  const kv = await openForTest({ ...at(ports[0]!), awaitReady: false })
  const check = async (): Promise<void> => {
    await logInWithAll(Number(new URL(kv.redisUrl!).port))
    assert.deepStrictEqual(await exchange(kv, "SELECT 1", "AUTH other", `AUTH ${password}`), [noAuth, wrong, "+OK"])
  }
  await check()
  assert.isNull((await kv.status()).leader)
  const other = await startOwner(at(ports[1]!))
  assert.strictEqual(await connectClient(withoutPassword(kv), { password }).incr("a"), 1)
  await check()
  await expect.poll(async () => (await kv.status()).members.map(({ standing }) => standing), patiently)
    .toEqual(["voter", "voter"])
  await other.kill()
  await expect.poll(async () => (await kv.status()).leader, patiently).toBeNull()
  await check()
})

it("the password is needed on loopback too, beside redisUrl and tokens, opens nothing else, and shows nowhere", async () => {
  const [dataDir, lines] = [makeDirectory(), [] as Array<LogEntry>]
  const log = (line: LogEntry) => void lines.push(line)
  const kv = await openForTest({ dataDir, redis, http: { port: 0 }, thread: true, logLevel: "debug", log })
  const attempts = ["INCR a", "AUTH other", `AUTH ${password}x`, "AUTH dkv_operator_other", 'AUTH ""', "INCR a"]
  const stale =
    "-WRONGPASS this operator token is from another node or an earlier start: use operator.token of this node"
  assert.deepStrictEqual(await exchange(kv, ...attempts), [noAuth, wrong, wrong, stale, wrong, noAuth])
  const replies = await exchange(kv, `AUTH default ${password}`, "INCR a", "AUTH other", "RESET", "INCR a")
  assert.deepStrictEqual(replies, ["+OK", ":1", wrong, "+RESET", noAuth])
  const client = connectClient(withoutPassword(kv), { password })
  assert.deepStrictEqual([await client.incr("a"), await connectClient(kv).incr("a")], [2, 3])

  const { create } = administer(kv, dataDir)
  const tokens = [await create({ name: "app", role: "write" }), await create({ name: "reader", role: "read" })]
  assert.deepStrictEqual(await exchange(kv, `AUTH ${tokens[0]}`, "INCR a"), ["+OK", ":4"])
  assert.match((await exchange(kv, `AUTH ${tokens[1]}`))[0]!, /^-WRONGPASS the token reader may not write/)
  assert.strictEqual(await client.incr("a"), 5)
  const get = (path: string, secret: string) =>
    fetch(`${kv.url}${path}`, { headers: { authorization: `Bearer ${Buffer.from(secret).toString("latin1")}` } })
  assert.strictEqual((await get("/v1/kv/a", password)).status, 401)

  const pages = await Promise.all(["/metrics", "/v1/cluster"].map(async (path) => (await get(path, tokens[1]!)).text()))
  const answers = [await client.info(), await client.client("LIST"), await client.config("GET", "*")]
  const files = readdirSync(dataDir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  assert.isFalse(files.some(({ name, parentPath }) => readFileSync(join(parentPath, name)).includes(password)))
  const shown = JSON.stringify([lines, await kv.status(), pages, answers, inspect(kv), kv.redisUrl])
  assert.include(shown, "serving Redis")
  assert.notMatch(shown, /same|locked out/)
})

it("trustLoopback does not lift it, and a store in memory has it too", async () => {
  for (const place of [{ dataDir: makeDirectory(), trustLoopback: true }, { memory: true } as const]) {
    const kv = await openForTest({ ...place, logLevel: "none", redis })
    assert.deepStrictEqual(await exchange(kv, "INCR a", `AUTH ${password}`, "INCR a"), [noAuth, "+OK", ":1"])
    assert.strictEqual(await connectClient(kv).incr("a"), 2)
  }
})

it("after many guesses, the right password waits behind them, and redisUrl does not", async () => {
  const lines: Array<string> = []
  const kv = await openForTest({ dataDir: makeDirectory(), redis, log: ({ message }) => void lines.push(message) })
  const guesses = Array.from({ length: 100 }, () => connectSocket(kv))
  const order: Array<string> = []
  guesses.forEach((socket, i) => socket.write(`AUTH guess${i}\r\n`))
  await expect.poll(() => lines.join("\n"), patiently).toContain("127.0.0.1 sends Redis many wrong passwords")
  const logIn = async (name: string, secret: string): Promise<void> => {
    const socket = connectSocket(kv)
    socket.write(`AUTH ${secret}\r\n`)
    order.push(`${name} ${String(await once(socket, "data")).trim()}`)
  }
  await Promise.all([logIn("right", password), logIn("own", new URL(kv.redisUrl!).password)])
  assert.deepStrictEqual(order, ["own +OK", "right +OK"])
  assert.lengthOf(lines.filter((line) => line.includes("wrong passwords")), 1)
})

it("the users of a shared directory keep the password of a file that is gone, and are never told it", async () => {
  const passwordFile = join(makeDirectory(), "password")
  writeFileSync(passwordFile, `${password}\r\n`)
  const options = { ...quick, dataDir: makeDirectory(), shared: true }
  const kv = await openForTest({ ...options, redis: { port: 0, passwordFile } })
  rmSync(passwordFile)
  assert.deepStrictEqual(await exchange(kv, `AUTH ${password}`), ["+OK"])
  await openForTest({ ...options, redis })
  for (const other of [false, { port: 0, password: "other" }]) {
    const { message } = await rejection("InvalidRequest", open({ ...options, redis: other }))
    assert.match(message, /with (another redis\.password|redis: \{)/)
    assert.notMatch(message, /same:|other"/)
  }
})

it.for<[string, object]>([
  ["redis.password is empty", { redis: { port: 0, password: "" } }],
  ["redis.password must be a string", { redis: { port: 0, password: 1234567 } }],
  ["must be one line", { redis: { port: 0, password: "1234567\n" } }],
  ["of at most 1024 bytes", { redis: { port: 0, password: "1234567".repeat(200) } }],
  ["not both", { redis: { port: 0, password: "1234567", passwordFile: "a" } }],
  ["cannot be read (ENOENT)", { redis: { port: 0, passwordFile: "1234567" } }],
  ["is the cluster's secret", {
    redis: { port: 0, password: "1234567".repeat(5) },
    secret: "1234567".repeat(5),
    bootstrap: true
  }],
  ["--insecure-redis", { redis: { port: 0, password: "1234567", host: "0.0.0.0" } }],
  ["insecureRedis must be true or false", { redis: { port: 0 }, insecureRedis: "1234567" }],
  ["needs --redis", { insecureRedis: true }]
])("a wrong option is refused without its value: %s", async ([text, given]) => {
  for (const shared of [false, true]) {
    const options = { ...quick, ...given, shared, dataDir: makeDirectory() } as OpenOptions
    const { message } = await rejection("InvalidRequest", open(options))
    assert.include(message, text)
    assert.notInclude(message, "1234567")
  }
})

it("with insecureRedis, the port has no TLS and needs a password, and HTTP stays as it is", async () => {
  const { cert, key } = makeIdentity(makeDirectory(), "node", { names: "IP:127.0.0.1" })
  const options = { ...quick, redis: { port: 0 }, http: { port: 0 }, insecureRedis: true }
  const secured = await openForTest({ ...options, dataDir: makeDirectory(), tls: { certFile: cert, keyFile: key } })
  assert.match(`${secured.url} ${secured.redisUrl}`, /^https:\S+ redis:/)
  // To the option's check, this is not a loopback address.
  const exposed = { redis: { ...redis, host: "127.1" }, trustLoopback: true }
  const kv = await openForTest({ ...options, dataDir: makeDirectory(), ...exposed })
  assert.deepStrictEqual(await exchange(secured, "PING"), [noAuth])
  assert.deepStrictEqual(await exchange(kv, "PING", `AUTH ${password}`, "PING"), [noAuth, "+OK", "+PONG"])
  assert.strictEqual((await fetch(`${kv.url}/v1/kv/a`)).status, 404)
})

it("without it, the log says that the first token has locked clients out", async () => {
  const [dataDir, lines] = [makeDirectory(), [] as Array<string>]
  const log = ({ message }: LogEntry) => void lines.push(message)
  const kv = await openForTest({ dataDir, redis: { port: 0 }, http: { port: 0 }, logLevel: "warn", log })
  assert.deepStrictEqual(await exchange(kv, "PING"), ["+PONG"])
  await administer(kv, dataDir).create({ name: "prometheus", role: "read" })
  await expect.poll(() => lines, patiently).toEqual([expect.stringMatching(/locked out\. Set redis\.password/)])
})
