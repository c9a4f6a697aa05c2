/** The tests of the entry files in `programs/redis`, whose clients have their default options. */
import {
  type Checks,
  explore,
  type ExploreOptions,
  type ExploreReport,
  program,
  type ProgramOptions
} from "distkv/promises/testing"
import assert from "node:assert/strict"
import { setTimeout as sleep } from "node:timers/promises"
import type * as Charges from "./programs/redis/charges.ts"
import type * as Coupon from "./programs/redis/coupon.ts"
import type * as Export from "./programs/redis/export.ts"
import type * as Limits from "./programs/redis/limits.ts"
import type * as Lock from "./programs/redis/lock.ts"
import type * as Mails from "./programs/redis/mails.ts"

const run = <Module>(file: string, hasBug: boolean = false, fetch?: ProgramOptions["fetch"]) =>
  program<Module>(new URL(`./programs/redis/${file}`, import.meta.url), {
    redis: true,
    env: { BUG: hasBug ? "yes" : undefined, BANK: "fake:bank", MAILER: "fake:mailer" },
    fetch
  })

export const redisPrograms: Record<string, (hasBug: boolean, options?: ExploreOptions) => Promise<ExploreReport>> = {
  coupon: (hasBug, options) =>
    explore(({ always }: Checks) => {
      let winners = 0
      return {
        service: run<typeof Coupon>("coupon.ts", hasBug),
        actions: { claim: async (app, n) => always(!await app.module.claim(n) || ++winners === 1, "two have won") }
      }
    }, options),
  export: (hasBug, options) =>
    explore(() => ({
      service: run<typeof Export>("export.ts", hasBug),
      actions: { export: (app) => app.module.runExport() }
    }), options),
  lock: (hasBug, options) =>
    explore(({ always }: Checks) => ({
      service: run<typeof Lock>("lock.ts", hasBug),
      actions: {
        work: ({ module: { tryWithLock, ttlMs } }) => {
          const expiresAt = Date.now() + ttlMs
          return tryWithLock(async (isHeld) => {
            await sleep(5000)
            always(await isHeld() || Date.now() >= expiresAt, "the lock was lost before its time")
          })
        }
      }
    }), options),
  mails: (hasBug, options) =>
    explore(() => {
      const [added, sent] = [[] as Array<number>, new Set<unknown>()]
      const fetch = (url: unknown): Response => {
        sent.add(url)
        return new Response()
      }
      return {
        service: run<typeof Mails>("mails.ts", hasBug, fetch),
        actions: { add: (app, n) => app.module.add(n).then(() => added.push(n)) },
        verify: () => assert.ok(added.every((n) => sent.has(`fake:mailer/${n}`)), "a mail was never sent")
      }
    }, options),
  charges: (hasBug, options) =>
    explore(({ always }: Checks) => {
      const keys = new Map<unknown, string | null>()
      const fetch = (url: unknown, init?: RequestInit): Response => {
        const key = new Headers(init?.headers).get("idempotency-key")
        always((keys.get(url) ?? key) === key, "a card was charged twice")
        keys.set(url, key)
        return new Response()
      }
      return {
        service: run<typeof Charges>("charges.ts", hasBug, fetch),
        actions: { order: async (app, n) => (await app.module.charges.add("charge", n)).id }
      }
    }, options)
}

export const correctRedisPrograms: Record<string, (options?: ExploreOptions) => Promise<ExploreReport>> = {
  sessions: (options) =>
    explore(() => ({
      service: run("sessions.ts"),
      actions: {
        visit: async (app, n) => {
          const [cookie = ""] = (await app.fetch(`/login/user${n}`, { method: "POST" })).headers.getSetCookie()
          assert.equal(await (await app.fetch("/me", { headers: { cookie } })).json(), `user${n}`)
        }
      }
    }), options),
  limits: (options) =>
    explore(({ always }: Checks) => {
      let tries = 0
      return {
        service: run<typeof Limits>("limits.ts"),
        actions: { try: async (app) => always(!await app.module.isAllowed("ann") || ++tries <= 3, "a fourth try") }
      }
    }, options)
}
