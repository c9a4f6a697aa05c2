import { createServer } from "node:http"
import { Server } from "socket.io"
import { ClusterAdapterWithHeartbeat } from "socket.io-adapter"
import { io as connect } from "socket.io-client"
import { expect, it, onTestFinished } from "vitest"
import { socketIoAdapter } from "../../src/adapters/index.ts"
import { type DistKv, DistKvError } from "../../src/index.ts"
import { listen, listKeys, openMemory, readRevision, replaceCalls, waitFor } from "./Setup.ts"

/** A server with one client. Heartbeats are rare, so greetings tell the servers of each other. */
const serve = async (kv: DistKv | Promise<DistKv>, index: number) => {
  const http = createServer()
  const io = new Server(http, {
    adapter: socketIoAdapter(kv, ClusterAdapterWithHeartbeat, { heartbeatInterval: "50s" })
  })
  const client = connect(await listen(http), { transports: ["websocket"], forceNew: true, timeout: 60_000 })
  onTestFinished(async () => {
    client.close()
    await io.close()
  })
  const heard: Array<unknown> = []
  client.on("news", (one) => heard.push(one)).on("who", (answer) => answer(index))
  await new Promise<void>((resolve) => client.once("connect", resolve))
  return { client, heard, io }
}

const serveThree = async (kv: DistKv, last: DistKv = kv) => {
  const all = await Promise.all([serve(kv, 0), serve(kv, 1), serve(last, 2)])
  for (const { io } of all) await waitFor(async () => expect(await io.sockets.adapter.serverCount()).toBe(3))
  return all
}

it("delivers each broadcast once and in order, and a loop of them as one commit", async () => {
  const kv = await openMemory()
  const all = await serveThree(kv)
  await all[0].io.timeout(60_000).fetchSockets()
  const before = await readRevision(kv)
  const sent = Array.from({ length: 50 }, (_, i) => i >> 1)
  for (const one of sent) all[0].io.emit("news", one)
  for (const { heard } of all) await waitFor(() => expect(heard).toEqual(sent))
  expect([await readRevision(kv) - before, await listKeys(kv)]).toEqual([1, ["channel/#all"]])
})

it("gives the clients of other servers the same data as its own", async () => {
  const [a, b] = await serveThree(await openMemory())
  const bytes = Uint8Array.of(0, 1, 255)
  a.io.emit("news", [{ deep: Buffer.from(bytes) }, bytes.subarray(1), bytes.buffer, "\0bAAAA", new Date(5), null])
  await waitFor(() => expect([a.heard.length, b.heard.length]).toEqual([1, 1]))
  expect(b.heard).toEqual(a.heard)
})

it("serves rooms, namespaces, acknowledgements and calls on remote sockets", async () => {
  const [a, b, c] = await serveThree(await openMemory())
  a.io.in(b.client.id!).socketsJoin("room")
  expect((await a.io.in("room").timeout(60_000).fetchSockets()).map(({ id }) => id)).toEqual([b.client.id])
  a.io.of("/other").emit("news", "elsewhere")
  a.io.to("room").emit("news", "inside")
  a.io.except("room").emit("news", "outside")
  expect(new Set(await a.io.timeout(60_000).emitWithAck("who"))).toEqual(new Set([0, 1, 2]))
  expect([b.heard, c.heard]).toEqual([["inside"], ["outside"]])
  a.io.in("room").disconnectSockets()
  await waitFor(() => expect(b.client.connected).toBe(false))
})

it("says goodbye, and leaves no key", async () => {
  const kv = await openMemory()
  const [a, b, c] = await serveThree(kv)
  await Promise.all([b.io.close(), c.io.close()])
  await waitFor(async () => expect(await a.io.sockets.adapter.serverCount()).toBe(1))
  await kv.advanceTime("2m")
  expect(await listKeys(kv)).toEqual([])
})

it("logs a message that is too large, a foreign value and a failing listener, and goes on", async () => {
  const warnings: Array<string> = []
  const kv = await openMemory(warnings)
  const [a, b] = await serveThree(kv)
  b.io.on("task", () => expect.fail("a listener throws"))
  a.io.to("nobody").emit("news", "x".repeat(2 ** 20))
  await waitFor(() => expect(warnings.join()).toContain("may not have reached"))
  await kv.set("channel/%2F", "not JSON")
  a.io.serverSideEmit("task")
  a.io.emit("news", "after")
  await waitFor(() => expect(b.heard).toEqual(["after"]))
  expect(warnings.join()).toMatch(/may not have reached.*SyntaxError.*a listener throws/s)
})

it.each([false, true])("watches again after a failure; history is compacted: %s", async (compacts) => {
  const warnings: Array<string> = []
  const kv = await openMemory(warnings)
  let starts = 0
  const watch: DistKv["watch"] = async function*(range, options) {
    for await (const message of kv.watch(range, options)) {
      if (message.type === "Started") starts++
      const event = message.type === "Changes" ? message.events[0] : undefined
      if (starts === 1 && event?.type === "Put" && event.entry.text().includes("first")) {
        if (compacts) await kv.compact((await kv.set("other", "")).revision)
        throw new DistKvError("busy", { code: "Overloaded", retryAfterMs: 1, applied: null })
      }
      yield message
    }
  }
  const [a, , c] = await serveThree(kv, replaceCalls(kv, { watch }))
  a.io.emit("news", "first")
  await waitFor(() => expect(starts).toBe(2))
  a.io.emit("news", "second")
  await waitFor(() => expect(c.heard).toEqual(compacts ? ["second"] : ["first", "second"]))
  expect(warnings.join().includes("may be missed")).toBe(compacts)
})

it("acts on its own clients at once, and sends data as it was at the call", async () => {
  const [a, b] = await serveThree(await openMemory())
  const socket = a.io.sockets.sockets.get(a.client.id!)!
  a.io.to("room").emit("news", "before")
  a.io.socketsJoin("room")
  expect(socket.rooms).toContain("room")
  const reused = [1]
  a.io.to("room").emit("news", reused)
  reused.length = 0
  a.io.socketsLeave("room")
  a.io.to("room").emit("news", "after")
  a.io.local.emit("news", "local")
  a.io.disconnectSockets()
  expect(socket.connected).toBe(false)
  await waitFor(() => expect([a.client.connected, b.client.connected]).toEqual([false, false]))
  expect([a.heard, b.heard]).toEqual([[[1], "local"], [[1]]])
})

it("takes the Promise of a store, and sends what was broadcast before it opened", async () => {
  const kv = await openMemory()
  const opening = Promise.withResolvers<DistKv>()
  const [a, b] = await Promise.all([serve(kv, 0), serve(opening.promise, 1)])
  await waitFor(async () => expect(await listKeys(kv)).not.toEqual([]))
  b.io.emit("news", "early")
  opening.resolve(kv)
  await waitFor(() => expect(a.heard).toEqual(["early"]))
  await waitFor(async () => expect(await b.io.sockets.adapter.serverCount()).toBe(2))
  a.io.emit("news", "late")
  await waitFor(() => expect(b.heard).toEqual(["early", "late"]))
})
