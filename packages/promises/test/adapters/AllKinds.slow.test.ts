/** The adapters work on every kind of store. */
import session from "express-session"
import { Keyv } from "keyv"
import { createServer } from "node:http"
import { promisify } from "node:util"
import { Server } from "socket.io"
import { ClusterAdapterWithHeartbeat } from "socket.io-adapter"
import { expect, it, onTestFinished } from "vitest"
import { keyvStore, rateLimitStore, sessionStore, socketIoAdapter } from "../../src/adapters/index.ts"
import { forEachKind } from "../Kinds.ts"
import { hour, patient, waitFor } from "./Setup.ts"

forEachKind((store) => {
  it("caches", async () => {
    const cache = new Keyv(keyvStore(store()), { throwOnErrors: true })
    await cache.setMany([{ key: "a/?", value: 1 }, { key: "b", value: 2 }])
    expect([await cache.get("a/?"), await cache.delete("a/?"), await cache.has("a/?")]).toEqual([1, true, false])
    expect((await cache.iterator!(undefined).next()).value).toEqual(["b", 2])
    await cache.clear()
    expect(await cache.has("b")).toBe(false)
  })

  it("keeps sessions", async () => {
    const sessions = sessionStore(store(), session)
    const data = { user: "ann", cookie: { originalMaxAge: hour } }
    await promisify(sessions.set.bind(sessions))("a", data)
    await new Promise<void>((done) => sessions.touch("a", { ...data, cookie: { originalMaxAge: 10 * hour } }, done))
    expect((await store().get("session/a"))!.ttl! / hour).toBeCloseTo(10)
    expect(await promisify(sessions.all.bind(sessions))()).toEqual([{ ...data, id: "a" }])
  })

  it("limits", async () => {
    const limiter = rateLimitStore(store(), { ...patient, whenUnavailable: "refuse" })
    limiter.init({ windowMs: hour, limit: 5 })
    for (const call of [limiter.increment, limiter.increment, limiter.decrement]) await call("..")
    const { resetTime, totalHits } = (await limiter.get(".."))!
    expect([totalHits, Math.round((resetTime.getTime() - Date.now()) / hour)]).toEqual([1, 1])
  })

  it("connects servers of Socket.IO", async () => {
    const adapter = socketIoAdapter(store(), ClusterAdapterWithHeartbeat)
    const servers = [1, 2].map(() => new Server(createServer(), { adapter }))
    for (const io of servers) onTestFinished(() => io.close())
    for (const io of servers) await waitFor(async () => expect(await io.sockets.adapter.serverCount()).toBe(2))
  })
})
