/** Processes that share a directory, while its owner starts, closes, hangs or dies. */
import { drawPort, isAlive, launchNode, until } from "@distkv/harness"
import { once } from "node:events"
import { existsSync, readFileSync } from "node:fs"
import { createServer } from "node:net"
import { dirname, join } from "node:path"
import { assert, it, onTestFinished } from "vitest"
import { type DistKv, type NodeOptions, open } from "../../src/index.ts"
import { makeDirectory, openForTest, quick, rejection } from "../Stores.ts"
import { anyPorts, awaitOwner, readSocket, startOwner, startUser } from "./User.ts"

const attach = (dataDir: string, more: Partial<NodeOptions> = {}): Promise<DistKv> =>
  openForTest({ dataDir, shared: true, logLevel: "none", ...more })

const patient = { timeout: "60s" } as const

/** Writes the key, and returns how often it has been written. */
const countWrites = async (kv: DistKv, key: string): Promise<number> =>
  ((await kv.set(key, "", { ...patient, previous: true })).previous?.version ?? 0) + 1

it("of processes that start at once on one port, one runs the node and all are served", async () => {
  const dataDir = join(makeDirectory(), "new")
  const http = { port: await drawPort() }
  const users = Array.from({ length: 4 }, () => startUser())
  await Promise.all(users.map((user) => user.run(() => null)))
  const urls = await Promise.all(users.map((user) => user.open({ dataDir, http })))
  assert.deepStrictEqual([...new Set(urls)], [`http://127.0.0.1:${http.port}`])
  const versions = await Promise.all(
    users.map((user) => user.run(async ({ kv }) => (await kv.set("a", "", { previous: true })).previous?.version ?? 0))
  )
  assert.sameMembers(versions, [0, 1, 2, 3])
})

it.for([["kill", false], ["close", false], ["kill", true], ["close", true]] as const)(
  "after the owner's %s (thread: %s), writes in flight take effect once, and locks and watches go on",
  async ([ending, thread]) => {
    const dataDir = makeDirectory()
    const owner = await startOwner({ dataDir, thread })
    const { path } = readSocket(dataDir)
    const kv = await attach(dataDir, { thread })
    const lock = await kv.lock("held", { ttl: "10m" })
    const watch = kv.watch({ key: "0" })[Symbol.asyncIterator]()
    await watch.next()
    let isWriting = true
    const counts = Array.from({ length: 16 }, () => 0)
    const writers = Promise.all(counts.map(async (_, i) => {
      while (isWriting) assert.strictEqual(await countWrites(kv, String(i)), ++counts[i]!)
    }))
    await until("writes are under way", 30_000, () => counts[0]! > 20 || undefined)
    await owner[ending]()
    await Promise.race([writers, awaitOwner(dataDir, process.pid)])
    isWriting = false
    await writers
    await kv.set("0", "")
    for (let version = 1; version <= counts[0]! + 1; version++) {
      assert.strictEqual((await watch.next()).value.events[0].entry.version, version)
    }
    assert.isTrue((await kv.txn({ if: [lock.guard] })).succeeded)
    assert.isFalse(existsSync(dirname(path)), "the old socket's folder is removed")
  }
)

it("a write that a dying owner has executed but not answered is not executed again", async () => {
  const dataDir = makeDirectory()
  const owner = await startOwner({ dataDir })
  const kv = await attach(dataDir)
  // The next large write to a socket is the answer, which carries the previous value.
  await kv.set("a", "x".repeat(20_000))
  await owner.run(() => {
    const { prototype } = process.getBuiltinModule("node:net").Socket
    const write = Reflect.get(prototype, "write")
    prototype.write = function(this: unknown, ...args: [Uint8Array]) {
      return args[0].length > 10_000 ? process.kill(process.pid, "SIGKILL") : write.apply(this, args)
    }
  })
  await countWrites(kv, "a")
  assert.isFalse(isAlive(owner.child))
  assert.strictEqual((await kv.get("a"))?.version, 2)
})

it("a user that gave no options takes over with the owner's, at the same URL", async () => {
  const dataDir = makeDirectory()
  const owner = await startOwner({ dataDir, http: { port: 0 }, settings: { limits: { valueBytes: 2000 } } })
  const kv = await attach(dataDir)
  assert.include((await rejection("InvalidRequest", attach(dataDir, { http: false }))).message, `pid ${owner.pid}`)
  await owner.kill()
  await kv.set("a", "1", patient)
  await until("HTTP is served", 30_000, async () => (await fetch(`${kv.url}/readyz`)).ok || undefined)
  await rejection("InvalidRequest", kv.set("a", "x".repeat(2001)))
})

it("a process whose options contradict the owner's is refused", async () => {
  const dataDir = makeDirectory()
  const owner = await startOwner({ dataDir, heartbeat: "50ms" })
  const { message } = await rejection("InvalidRequest", attach(dataDir, { heartbeat: "60ms" }))
  assert.match(message, new RegExp(`another process \\(pid ${owner.pid} .* runs with heartbeat: "50ms"`))
})

it("a takeover that fails is logged, and repeated until it works", async () => {
  const dataDir = makeDirectory()
  const port = await drawPort()
  const owner = await startOwner({ dataDir, http: { port } })
  const heir = await startOwner({ dataDir })
  heir.child.kill("SIGSTOP")
  await owner.kill()
  const squatter = createServer().listen(port, "127.0.0.1")
  onTestFinished(() => void squatter.close())
  await once(squatter, "listening")
  heir.child.kill("SIGCONT")
  const findError = () => heir.run(({ logged }) => logged.find((line) => line.includes("cannot be taken over")))
  assert.include(await until("the failure is logged", 60_000, findError), "the port is in use")
  squatter.close()
  await heir.run(({ kv }) => kv.set("a", "1", { timeout: "60s" }))
})

it("an owner that hangs keeps the directory: calls and opens time out, and go on when it wakes", async () => {
  const dataDir = makeDirectory()
  const owner = await startOwner({ dataDir })
  const newcomer = startUser()
  const kv = await attach(dataDir)
  await kv.set("a", "1")
  owner.child.kill("SIGSTOP")
  assert.strictEqual((await rejection("OutcomeUnknown", kv.set("b", "1", { timeout: 300 }))).applied, "unknown")
  const error = await newcomer.open({ dataDir, timeout: 100 }).catch((error) => error)
  assert.strictEqual(error.code, "NoLeader")
  assert.include(error.message, `pid ${owner.pid}`)
  const [opening, writing] = [newcomer.open({ dataDir }), countWrites(kv, "a")]
  owner.child.kill("SIGCONT")
  await opening
  assert.strictEqual(await writing, 2)
  assert.strictEqual(readSocket(dataDir).pid, owner.pid)
})

it("with thread, the others are served while the owner's event loop is blocked", async () => {
  const dataDir = makeDirectory()
  const owner = await startOwner({ dataDir, thread: true })
  await owner.run(() => void setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)))
  onTestFinished(() => owner.kill())
  const kv = await attach(dataDir)
  await kv.set("a", "1", patient)
  await owner.kill()
  assert.strictEqual((await kv.get("a", patient))?.text(), "1")
})

it("an attached handle keeps its process alive until it is closed", async () => {
  const dataDir = makeDirectory()
  await attach(dataDir)
  const user = await startOwner({ dataDir })
  const countHolders = () =>
    user.run(() => process.getActiveResourcesInfo().filter((name) => name === "PipeWrap").length)
  const whileOpen = await countHolders()
  await user.close()
  assert.isBelow(await countHolders(), whileOpen)
  const exited = once(user.child, "exit")
  await user.run(() => process.channel?.unref())
  assert.deepStrictEqual(await exited, [0, null])
})

it("a directory that is held without shared, or by distkv start, is refused with its holder", async () => {
  const [opened, started] = [makeDirectory(), join(makeDirectory(), "n1")]
  const user = await startOwner({ dataDir: opened, shared: false })
  const node = await launchNode({ dataDir: started, flags: ["--bootstrap", ...anyPorts] }, 60_000)
  onTestFinished(() => void node.child.kill("SIGKILL"))
  for (const [dataDir, pid] of [[opened, user.pid], [started, node.child.pid]] as const) {
    const error = await rejection("AlreadyOpened", attach(dataDir))
    assert.match(error.message, new RegExp(`another process \\(pid ${pid} .*does not share it`))
    assert.match((await rejection("AlreadyOpened", open({ dataDir }))).message, /another process.*shared: true/)
  }
})

it("a replica that is taken over stays the same member, with the peers and secret of its first owner", async () => {
  const dataDirs = [makeDirectory(), makeDirectory(), makeDirectory()] as const
  const ports = [await drawPort(), await drawPort(), await drawPort()]
  const replica = { ...quick, peers: ports.map((port) => `127.0.0.1:${port}`), secret: "s".repeat(32) }
  const optionsOf = (i: 0 | 1 | 2) => ({ ...replica, dataDir: dataDirs[i], raft: { port: ports[i]! } })
  const [owner, second, third] = await Promise.all([
    startOwner(optionsOf(0)),
    openForTest(optionsOf(1)),
    openForTest(optionsOf(2))
  ])
  const kv = await attach(dataDirs[0])
  const { nodeId } = await kv.status()
  await until(
    "three voters",
    60_000,
    async () => (await kv.members.list()).filter(({ standing }) => standing === "voter").length === 3 || undefined
  )
  await owner.kill()
  await awaitOwner(dataDirs[0], process.pid)
  await third.close()
  await kv.set("a", "1", patient)
  assert.strictEqual((await second.get("a", patient))?.text(), "1")
  assert.strictEqual((await kv.status()).nodeId, nodeId)
  assert.notInclude(readFileSync(join(dataDirs[0], "operator.socket"), "utf8"), replica.secret)
})

it("an attached handle can let its node join a cluster", async () => {
  const [dataDir, secret] = [makeDirectory(), "s".repeat(32)]
  const first = await openForTest({ ...quick, dataDir: makeDirectory(), secret, bootstrap: true })
  await first.set("a", "1")
  await startOwner({ ...quick, dataDir, secret, bootstrap: false, awaitReady: false })
  const kv = await attach(dataDir, { awaitReady: false })
  await kv.join((await first.members.list())[0]!.address, patient)
  assert.strictEqual((await kv.get("a", patient))?.text(), "1")
})
