import cookies from "@fastify/cookie"
import session, { type SessionStore } from "@fastify/session"
import fastify, { type Session } from "fastify"
import { promisify } from "node:util"
import { expect, it, onTestFinished } from "vitest"
import { sessionStore } from "../../src/adapters/index.ts"
import { hour, openMemory, withoutExpiry } from "./Setup.ts"

declare module "fastify" {
  interface Session {
    visits?: number
  }
}

const serve = async (store: SessionStore) => {
  const app = fastify()
  onTestFinished(() => app.close())
  await app.register(cookies).register(session, {
    store,
    secret: "s".repeat(32),
    cookie: { secure: false, maxAge: hour }
  })
  app.get("/visit", (request) => request.session.visits = (request.session.visits ?? 0) + 1)
  app.get("/renew", (request) => request.session.regenerate(["visits"]).then(() => "renewed"))
  app.get("/out", (request) => request.session.destroy().then(() => "out"))
  return { app }
}

it("shares the sessions of @fastify/session between servers", async () => {
  const kv = await openMemory()
  const servers = [await serve(sessionStore(kv, session)), await serve(sessionStore(kv, session))]
  const answers: Array<string> = []
  let cookie = ""
  for (const url of "/visit /visit /renew /visit /out /visit".split(" ")) {
    const { body, headers } = await servers.reverse()[0]!.app.inject({ url, headers: { cookie } })
    cookie = headers["set-cookie"]?.toString().split(";")[0] ?? cookie
    answers.push(body)
  }
  expect(answers).toEqual(["1", "2", "renewed", "3", "out", "1"])
})

it("replaces a session only if it lives and has the expected generation", async () => {
  const kv = await openMemory()
  const store = sessionStore(withoutExpiry(kv), session)
  const data: Session = { cookie: { originalMaxAge: hour } }
  const replace = (id: string, expected: string, generation: string): Promise<string> => {
    const next = { ...data, __fastifySessionMetadata: { generation } }
    return new Promise((resolve) => store.compareAndSet(id, expected, next, (error) => resolve(error?.code ?? "saved")))
  }
  for (const id of ["a", "b"]) await promisify(store.set.bind(store))(id, data)
  expect(new Set(await Promise.all([replace("a", "a", "2"), replace("a", "a", "2")]))).toEqual(
    new Set(["saved", "ENOENT"])
  )
  expect([await replace("a", "2", "3"), await replace("none", "none", "2")]).toEqual(["saved", "ENOENT"])
  await kv.advanceTime("2h")
  expect(await replace("b", "b", "2")).toBe("ENOENT")
})
