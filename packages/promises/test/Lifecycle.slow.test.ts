/** `open`, `connect` and `close`. */
import * as net from "node:net"
import { assert, expect, it, onTestFinished, vi } from "vitest"
import { connect, type LockContext, type LogEntry, open, type OpenOptions } from "../src/index.ts"
import { aborted, closeAtEnd, countEntries, makeDirectory, openForTest, quick, rejection } from "./Stores.ts"

const secret = "a secret of at least thirty-two characters"

const listen = async (port: number): Promise<net.Server> => {
  const server = net.createServer((socket) => socket.destroy())
  onTestFinished(() => void server.close())
  await new Promise<void>((resolve, reject) => server.once("error", reject).listen(port, "127.0.0.1", resolve))
  return server
}

const portOf = (server: net.Server): number => (server.address() as net.AddressInfo).port

it("a node without peers is a cluster of one, also after a restart at which its port is taken", async () => {
  const options = { ...quick, dataDir: makeDirectory() }
  const first = await openForTest(options)
  await first.set("a", "1")
  const { address, clusterId, members } = await first.status()
  assert.deepStrictEqual([first.url, members.map(({ http }) => http)], [null, [null]])
  await rejection("AlreadyOpened", open(options))
  await first.close()
  await listen(Number(address.split(":")[1]))
  const second = await openForTest(options)
  assert.deepStrictEqual([(await second.get("a"))?.text(), (await second.status()).clusterId], ["1", clusterId])
})

it("a start that fails, times out or is aborted leaves its directory and ports free", async () => {
  const taken = portOf(await listen(0))
  const replica = { ...quick, dataDir: makeDirectory(), peers: [`127.0.0.1:${taken}`], secret, raft: { port: 0 } }
  assert.match((await rejection("InvalidRequest", open({ ...replica, raft: { port: taken } }))).message, /in use/)

  const late = await rejection("NoLeader", open({ ...replica, timeout: "50ms" }))
  assert.match(late.message, /not ready in time/)

  const controller = new AbortController()
  let port = 0
  const log = ({ message }: LogEntry) => {
    port ||= Number(/listening for peers on port (\d+)/.exec(message)?.[1] ?? 0)
    if (port !== 0) controller.abort()
  }
  await rejection("Aborted", open({ ...replica, log, logLevel: "info", signal: controller.signal }))
  await listen(port)
  await rejection("Aborted", open({ ...replica, signal: controller.signal }))
  assert.isNull((await (await openForTest({ ...replica, awaitReady: false })).status()).clusterId)
})

it("a start on a full disk warns of what it waits for, and one that does not wait can delete keys", async () => {
  const dataDir = makeDirectory()
  const roomy = await openForTest({ ...quick, dataDir })
  await roomy.set("a", "1")
  await roomy.close()

  const full = { ...quick, dataDir, diskReserveBytes: 2 ** 52 }
  for (const options of [full, { ...full, dataDir: makeDirectory() }]) {
    const controller = new AbortController()
    const log = ({ message }: LogEntry) => {
      if (/^waiting for the store: .*disk is full.*lower the disk reserve/.test(message)) controller.abort()
    }
    await rejection("Aborted", open({ ...options, log, logLevel: "warn", signal: controller.signal, timeout: "20s" }))
  }
  // A node that left the first elections to others would take three such timeouts. There are many starts, because only
  // about half of them measure the disk before the first election.
  for (let i = 0; i < 20; i++) {
    const kv = await openForTest({ ...full, awaitReady: false, electionTimeout: "10s" })
    assert.strictEqual((await kv.delete("a", { timeout: "20s" })).deleted, i === 0)
    await kv.close()
  }
}, 120_000)

it("options that would be ignored are refused", async () => {
  const dataDir = makeDirectory()
  const refusals = [
    [open(undefined as never), /needs an object/],
    [open({} as never), /needs dataDir/],
    [open({ dataDir, peer: ["kv:12000"] } as never), /no option "peer"/],
    [open({ dataDir, peers: undefined, expect: 3, bootstrap: true, secret }), /expect needs peers/],
    [open({ dataDir, peers: ["127.0.0.1:1"] }), /needs a secret/],
    [open({ dataDir, http: 11000 } as never), /http must be true, or/],
    [open({ dataDir, raft: { port: Number.NaN } }), /raft must be/],
    [open({ dataDir, insecureHttp: true }), /needs the option http/],
    [open({ dataDir, transport: { secret } } as never), /no option "transport.secret": give it as secret, at the top/],
    [open({ dataDir, shared: true, storage: { reserveBytes: 1 } } as never), /give it as diskReserveBytes/],
    [open({ dataDir, settings: { ephemeral: false } } as never), /give it as ephemeral/],
    [open({ memory: true, thread: true } as never), /in memory has no option "thread"/],
    [open({ memory: true, logLevel: "loud" } as never), /logLevel must be one of/],
    [open({ memory: true, log: false } as never), /log must be a function/],
    [connect({ endpoints: "http://127.0.0.1:1" } as never), /must be a list/],
    [connect({ endpoints: ["http://127.0.0.1:1"], timeout: "1s" }), /needs awaitReady/]
  ] as const
  await Promise.all(
    refusals.map(async ([call, message]) => assert.match((await rejection("InvalidRequest", call)).message, message))
  )
})

it("only warnings are printed by default, and a log function that throws does not stop the node", async () => {
  const printed = vi.spyOn(console, "error").mockImplementation(() => {})
  onTestFinished(() => printed.mockRestore())
  const causeWarning = async (options: OpenOptions): Promise<string> => {
    printed.mockClear()
    await using kv = await open(options)
    await kv.set("a", "not JSON")
    await kv.live("a")
    return printed.mock.calls.join("\n")
  }
  assert.match(await causeWarning({ dataDir: makeDirectory() }), /^distkv warn: .*"a".*$/)
  assert.strictEqual(await causeWarning({ memory: true, logLevel: "none" }), "")
  const failed = await causeWarning({ memory: true, log: () => assert.fail("the log is full") })
  assert.match(failed, /^distkv warn: .*\ndistkv error: the function log has failed: .*log is full/m)
})

it("close ends watches, bodies and waiters, completes calls, and releases everything", async () => {
  const node = await openForTest({ ...quick, dataDir: makeDirectory(), http: { port: 0 } })
  assert.strictEqual((await fetch(String(node.url))).status, 200)
  const kv = closeAtEnd(await connect({ endpoints: [String(node.url)], awaitReady: true }))
  await kv.setMany([["a", ""], ["b", ""]])
  const handles = [await kv.lock("held"), await kv.lease({ ttl: "1m" }), await kv.election("won").campaign("")]
  const live = await kv.live("a", undefined, { format: "text" })
  const endless = [kv.watch({ key: "quiet" }), kv.election("won").observe(), live.changes()]
    .map((iterable): AsyncIterator<unknown> => iterable[Symbol.asyncIterator]())
  const finite = kv.entries()[Symbol.asyncIterator]()
  await Promise.all([...endless, finite].map((iterator) => iterator.next()))
  const waiting = endless.map((iterator) => iterator.next())
  let running = 0
  const body = async ({ guard, signal }: LockContext) => {
    running++
    await aborted(signal)
    if ((await kv.txn({ if: [guard] })).succeeded) running--
  }
  const locked = rejection("Shutdown", kv.withLock("running", body))
  const leading = kv.whileLeader("running", body)
  const waiter = rejection("Shutdown", kv.lock("held"))
  await expect.poll(async () => [running, await countEntries(node, "lock/")], { timeout: 30_000 }).toEqual([2, 3])
  const stopped = kv.stopped()
  const write = kv.set("last", "1")

  await kv.close()
  assert.deepStrictEqual([running, await node.leases.list()], [0, []])
  assert.deepStrictEqual(handles.map(({ signal }) => signal.aborted), [true, true, true])
  assert.deepStrictEqual((await Promise.all(waiting)).map(({ done }) => done), [true, true, true])
  assert.isUndefined(await leading)
  await Promise.all([locked, waiter, stopped, write, kv.stopped(), kv.close(), rejection("Shutdown", finite.next())])
  assert.strictEqual((await rejection("Shutdown", kv.set("a", "1"))).applied, "no")
  await rejection("Shutdown", kv.whileLeader("running", body))
  await rejection("Shutdown", kv.watch({ all: true })[Symbol.asyncIterator]().next())
})

it("a client's get and set give the same results with a signal, which takes another way, as without", async () => {
  const node = await openForTest({ ...quick, dataDir: makeDirectory(), http: { port: 0 } })
  const kv = closeAtEnd(await connect({ endpoints: [String(node.url)] }))
  const stranger = closeAtEnd(await connect({ endpoints: [String(node.url)], token: "dkv_unknown" }))
  const { session } = await kv.openSession()
  for (const [sequence, options] of [[1, {}], [2, { signal: new AbortController().signal }]] as const) {
    const key = `key ${sequence}`
    assert.isNull(await kv.get(key, options))
    const once = { ...options, idempotencyKey: { session, sequence } }
    assert.deepStrictEqual(await kv.set(key, "a", once), await kv.set(key, "a", once))
    assert.strictEqual((await kv.set(key, "b", { ...options, ttl: "1h", previous: true })).previous?.text(), "a")
    assert.include(await kv.get(key, options), { version: 2, ttl: 3_600_000 })
    await rejection("LeaseNotFound", kv.set(key, "c", { ...options, lease: 7 }))
    await rejection("InvalidRequest", kv.get("", options))
    await rejection("InvalidRequest", kv.set(key, "c", { ...options, timeout: 0 }))
    await rejection("Unauthorized", stranger.get(key, options))
  }
})

it("close does not release the lock of a body that runs on", async () => {
  const node = await openForTest({ ...quick, dataDir: makeDirectory(), http: { port: 0 } })
  const log: Array<string> = []
  const kv = await connect({ endpoints: [String(node.url)], log: ({ message }) => log.push(message) })
  // Such a body waits for `close`, which waits for the body.
  await rejection("Shutdown", kv.withLock("l", () => kv.close({ timeout: "20ms" }), { ttl: "1m" }))
  assert.strictEqual(await countEntries(node, "lock/"), 1)
  assert.match(log.join("\n"), /did not stop in time/)
})
