import express from "express"
import session, { type SessionData } from "express-session"
import { createServer } from "node:http"
import { promisify } from "node:util"
import { expect, it } from "vitest"
import { sessionStore } from "../../src/adapters/index.ts"
import type { DistKv } from "../../src/index.ts"
import { rejection } from "../Stores.ts"
import { hour, listen, listKeys, openMemory, readRevision, replaceCalls, waitFor, withoutExpiry } from "./Setup.ts"

declare module "express-session" {
  interface SessionData {
    user: string
  }
}

const serve = (store: session.Store): Promise<string> =>
  listen(createServer(
    express()
      .use(session({ store, secret: "s", resave: false, saveUninitialized: false, cookie: { maxAge: 10 * hour } }))
      .get("/in/:user", (req, res) => req.session.regenerate(() => res.send(req.session.user = req.params.user)))
      .get("/rename/:user", (req, res) => res.send(req.session.user = req.params.user))
      .get("/reload", (req, res) => req.session.reload((error) => res.send(error ? "none" : req.session.user)))
      .get("/out", (req, res) => req.session.destroy(() => res.send("out")))
      .get("/count", (_, res) => store.length!((_, count) => res.json(count)))
      .get("/clear", (_, res) => store.clear!(() => res.send("cleared")))
      .get("/me", (req, res) => res.send(req.session.user ?? "nobody"))
  ))

/** A browser whose requests reach two servers in turn. */
const browse = async (makeStore: () => session.Store): Promise<(path: string) => Promise<string>> => {
  const urls = [await serve(makeStore()), await serve(makeStore())]
  let cookie = ""
  return async (path) => {
    const response = await fetch(`${urls.reverse()[0]}/${path}`, { headers: { cookie } })
    cookie = response.headers.get("set-cookie")?.split(";")[0] ?? cookie
    return await response.text()
  }
}

const makeCalls = (kv: DistKv | Promise<DistKv>) => {
  const store = sessionStore(kv, session)
  return {
    get: promisify(store.get.bind(store)),
    set: promisify(store.set.bind(store)),
    touch: promisify<string, SessionData>(store.touch.bind(store)),
    all: promisify(store.all.bind(store))
  }
}

const makeData = (user: string, originalMaxAge: number | null = hour): SessionData => ({
  user,
  cookie: { originalMaxAge }
})

it("answers as the library's memory store does", async () => {
  const kv = await openMemory()
  const reference = new session.MemoryStore()
  const [ours, theirs] = [await browse(() => sessionStore(kv, session)), await browse(() => reference)]
  const paths = "me count in/ann me count rename/bob me reload in/cy count me out me reload count in/di clear me count"
  for (const path of paths.split(" ")) expect([path, await ours(path)]).toEqual([path, await theirs(path)])
})

// fails-with: session-outlives-its-age
it.each([[10 * hour, 60_000], [600_000, 6000]])(
  "a session of %d ms ends up to %d ms early, and never late",
  async (life, slack) => {
    const kv = await openMemory()
    const [{ get, set, touch }, data] = [makeCalls(kv), makeData("ann", life)]
    await set("a", data)
    const first = await readRevision(kv)
    for (
      const [ms, writes] of [[slack * 0.8, 0], [slack * 0.4, 1], [slack * 0.8, 1], [life - slack * 1.2, 2]] as const
    ) {
      await kv.advanceTime(ms)
      await touch("a", data)
      expect([await get("a"), await readRevision(kv) - first]).toEqual([data, writes])
    }
    await kv.advanceTime(life)
    expect(await get("a")).toBeNull()
  }
)

it("ends a session at its deadline, although its key is still there", async () => {
  const kv = await openMemory()
  const { all, get, set, touch } = makeCalls(withoutExpiry(kv))
  const long = "b".repeat(2000)
  await set("a", makeData("ann"))
  await set(long, makeData("bob", null))
  await kv.advanceTime("60m")
  await touch("a", makeData("ann"))
  expect([await get("a"), await all()]).toEqual([null, [{ ...makeData("bob", null), id: long }]])
  await kv.advanceTime("26h")
  expect(await get(long)).toBeNull()
})

it("follows a cookie whose life is shortened or over", async () => {
  const kv = await openMemory()
  const { set, touch } = makeCalls(kv)
  await set("a", makeData("ann", 100 * hour))
  await touch("a", makeData("ann"))
  expect((await kv.get("session/a"))!.ttl! / hour).toBeCloseTo(1)
  await set("a", { user: "ann", cookie: { originalMaxAge: null, expires: new Date(1) } })
  expect(await listKeys(kv)).toEqual([])
})

it("neither reads, restores nor revives an old session on a replica that lags", async () => {
  const kv = await openMemory()
  await makeCalls(kv).set("a", makeData("ann"))
  const old = await kv.get("session/a")
  const { get, set, touch } = makeCalls(replaceCalls(kv, {
    get: async (key, options) => options?.consistency === "stale" ? old : await kv.get(key, options)
  }))
  await set("a", makeData("bob"))
  await kv.advanceTime("30m")
  await touch("a", makeData("ann"))
  expect(await get("a")).toEqual(makeData("bob"))
  await kv.delete("session/a")
  await touch("a", makeData("ann"))
  expect([await get("a"), await listKeys(kv)]).toEqual([null, []])
})

it("passes a failure to the callback, or else to the store's log", async () => {
  const warnings: Array<string> = []
  const kv = await openMemory(warnings)
  await rejection("InvalidRequest", makeCalls(kv).set("a", makeData("x".repeat(2 ** 20))))
  sessionStore(replaceCalls(kv, { delete: () => Promise.reject(new Error("no leader")) }), session).destroy("a")
  await waitFor(() => expect(warnings.join()).toContain("no leader"))
})

it("refuses a ttl without a unit, since connect-redis means seconds", async () => {
  const kv = await openMemory()
  // @ts-expect-error A number has no unit.
  expect(() => sessionStore(kv, session, { ttl: 86_400 })).toThrow('write "86400s"')
})

it("takes the Promise of a store, keeps the order of early calls, and then follows the store's clock", async () => {
  const opening = Promise.withResolvers<DistKv>()
  const { all, get, set } = makeCalls(opening.promise)
  const early = Promise.all([set("id", makeData("ann")), set("id", makeData("bob"))])
  const kv = await openMemory()
  opening.resolve(withoutExpiry(kv))
  await early
  expect([await get("id"), await all()]).toMatchObject([{ user: "bob" }, [{ user: "bob" }]])
  await kv.advanceTime("2h")
  expect(await get("id")).toBeNull()
})
