/** Servers of Socket.IO share commits. */
import { createServer } from "node:http"
import { Server, type ServerOptions } from "socket.io"
import { ClusterAdapterWithHeartbeat } from "socket.io-adapter"
import { expect, it, onTestFinished, vi } from "vitest"
import { socketIoAdapter, type SocketIoAdapterOptions } from "../../src/adapters/index.ts"
import { type DistKv, DistKvError } from "../../src/index.ts"
import { openMemory, readRevision, replaceCalls, waitFor } from "./Setup.ts"

const count = (length: number): Array<number> => Array.from({ length }, (_, n) => n)

const serveWith = (adapter: ServerOptions["adapter"]) => {
  const heard: Array<number> = []
  const io = new Server(createServer(), { adapter })
  io.on("n", (n: number) => heard.push(n))
  onTestFinished(() => io.close())
  const send = (length: number): void => count(length).forEach((n) => io.serverSideEmit("n", n))
  const meet = (servers: number) => waitFor(async () => expect(await io.sockets.adapter.serverCount()).toBe(servers))
  return { heard, io, meet, send }
}

const serve = (kv: DistKv, options: SocketIoAdapterOptions = { heartbeatInterval: "50s", heartbeatTimeout: "1m" }) =>
  serveWith(socketIoAdapter(kv, ClusterAdapterWithHeartbeat, options))

/** Returns a function that lets all servers send their heartbeats. */
const takeHeartbeats = (): () => void => {
  const spy = vi.spyOn(globalThis, "setInterval")
  onTestFinished(() => spy.mockRestore())
  return () => spy.mock.calls.filter(([, ms]) => ms === 50_000).forEach(([send]) => send())
}

it("sends a loop of 20,000 messages in order and in a few commits, although the server closes", async () => {
  const kv = await openMemory()
  const [a, b] = [serve(kv), serve(kv)]
  await a.meet(2)
  a.send(20_000)
  await a.io.close()
  await waitFor(() => expect(b.heard.length).toBe(20_000))
  expect(b.heard).toEqual(count(20_000))
  expect(await readRevision(kv)).toBeLessThan(20)
})

it("sends its last messages before the server has closed", async () => {
  const kv = await openMemory()
  const { io, send } = serve(kv)
  send(3)
  await io.close()
  expect((await kv.get("channel/#all", { consistency: "stale" }))!.text()).toContain('"n",2')
})

it("sends its last messages before the store closes", async () => {
  const kv = await openMemory()
  let last = ""
  const set: DistKv["set"] = async (key, value, options) => {
    const result = await kv.set(key, value, options)
    last += String(value)
    return result
  }
  serve(replaceCalls(kv, { set })).send(10_000)
  await kv.close({ timeout: "60s" })
  expect(last.includes('"n",9999')).toBe(true)
})

it("loses nothing to a store that is overloaded, or takes only small values", async () => {
  const kv = await openMemory()
  let refusals = 0
  const set: DistKv["set"] = async (key, value, options) => {
    if (value.length > 2000) throw new DistKvError("large", { code: "InvalidRequest", applied: "no" })
    if (refusals-- > 0) throw new DistKvError("busy", { code: "Overloaded", retryAfterMs: 1, applied: "no" })
    return await kv.set(key, value, options)
  }
  const [a, b] = [serve(replaceCalls(kv, { set })), serve(kv)]
  await a.meet(2)
  refusals = 2
  a.send(100)
  await waitFor(() => expect(b.heard).toEqual(count(100)))
})

it("bounds the messages that wait for the store", async () => {
  const warnings: Array<string> = []
  const set = () => Promise.reject(new DistKvError("no leader", { code: "NoLeader", applied: "no" }))
  const { io } = serve(replaceCalls(await openMemory(warnings), { set }))
  for (const _ of count(70)) io.serverSideEmit("n", "x".repeat(1_000_000))
  expect(warnings.join()).toContain("64 MiB")
})

it("sends the heartbeats of 500 namespaces in one commit", async () => {
  const kv = await openMemory()
  const beat = takeHeartbeats()
  const { io } = serve(kv)
  for (const n of count(499)) io.of(`/${n}`)
  const read = async () => ((await kv.get("channel/#all"))!.json() as Array<{ type: number }>).map(({ type }) => type)
  await waitFor(read)
  beat()
  await waitFor(async () => expect(await read()).toEqual(Array(500).fill(2)))
  expect((await kv.get("channel/#all"))!.version).toBe(2)
})

it("does not hear a server with a longer prefix", async () => {
  const kv = await openMemory()
  const [a, b, other] = [serve(kv), serve(kv), serve(kv, { prefix: "channel/other/" })]
  await a.meet(2)
  other.io.serverSideEmit("n", -1)
  await other.io.close()
  a.send(1)
  await waitFor(() => expect(b.heard).toEqual([0]))
})

// fails-with: adapter-ignores-single-messages
it("hears the single messages that a server of 0.9.0 sends after a failed search", async () => {
  const kv = await openMemory()
  const [a, b] = [serve(kv), serve(kv)]
  await a.meet(2)
  const message = { readsBatches: true, type: 9, uid: "other", nsp: "/", data: { packet: ["n", 7] } }
  await kv.set("channel/%2F", JSON.stringify(message), { ttl: "1m" })
  await waitFor(() => expect([a.heard, b.heard]).toEqual([[7], [7]]))
})
