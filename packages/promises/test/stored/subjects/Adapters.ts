/** A web session, cache entries and a rate limiter's count. */
import { keyvStore, rateLimitStore, sessionStore } from "@distkv/promises/adapters"
import assert from "node:assert/strict"
import { promisify } from "node:util"
import { farMs, type Site, type Subject } from "../Subject.ts"

interface Sessions {
  readonly get: (id: string, done: (error: unknown, session: unknown) => void) => void
  readonly set: (id: string, session: unknown, done: (error: unknown) => void) => void
}

/** The store keeps a session for a tenth longer than its cookie says. */
const session = { cookie: { originalMaxAge: farMs * 0.9 }, user: "ann" }

/** Escaped, it would exceed 1 MiB, so from 0.5.0 on it is embedded as it is. */
const largeJson = JSON.stringify(Array<string>(250_000).fill(""))

const openAdapters = async (site: Site) => {
  const kv = await site.connect()
  const limiter = rateLimitStore(kv, { timeout: 60_000 })
  limiter.init({ windowMs: farMs })
  const sessions = sessionStore(kv, { Store: Object }) as Sessions
  return { limiter, sessions, cache: keyvStore(kv, { consistency: "linearizable" }) }
}

export const subject: Subject = {
  write: async (site, part) => {
    const { cache, limiter, sessions } = await openAdapters(site)
    await promisify(sessions.set)(part, session)
    await cache.set(part, "cached", farMs)
    if (site.has("0.5.0") && part === "state") await cache.set("large", largeJson, farMs)
    await limiter.increment(part)
  },

  check: async (site, part) => {
    const { cache, limiter, sessions } = await openAdapters(site)
    assert.deepEqual(await promisify(sessions.get)(part), session)
    assert.equal(await cache.get(part), "cached")
    if (site.has("0.5.0")) assert.equal(await cache.get("large") === largeJson, true)
    assert.equal((await limiter.increment(part)).totalHits, 2)
  }
}
