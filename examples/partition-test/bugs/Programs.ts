/** The tests of the entry files in `programs`. Most have their bug only with the variable `BUG`. */
import type { Queue } from "distkv/promises"
import {
  type App,
  type Checks,
  explore,
  type ExploreOptions,
  type ExploreReport,
  program
} from "distkv/promises/testing"
import assert from "node:assert/strict"
import { exploreManyModules } from "./ManyModules.ts"

const locate = (file: string): URL => new URL(`./programs/${file}`, import.meta.url)

const run = (hasBug: boolean, ...files: ReadonlyArray<string>) =>
  program(files.map(locate), { env: { BUG: hasBug ? "yes" : undefined } })

const get = async (app: App, path: string): Promise<unknown> => await (await app.fetch(path)).json()

const post = async (app: App, path: string, value: unknown = {}): Promise<unknown> => {
  const headers = { "content-type": "application/json" }
  const response = await app.fetch(path, { method: "POST", headers, body: JSON.stringify(value) })
  if (!response.ok) throw new Error(`${path} answered ${response.status}`)
  return await response.json()
}

const lastPrice = {
  initial: 0,
  write: (_: number, n: number) => [n] as const,
  read: (price: number) => [price, price] as const
}

export const programs: Record<string, (hasBug: boolean, options?: ExploreOptions) => Promise<ExploreReport>> = {
  invoices: (hasBug, options) =>
    explore(() => ({
      service: program(locate(hasBug ? "invoices.ts" : "invoicesRepaired.ts")),
      actions: { invoice: (app) => post(app, "/invoices/figs") },
      model: { initial: 0, invoice: (last) => [last + 1, last + 1] }
    }), options),
  cache: (hasBug, options) =>
    explore(() => ({
      service: run(hasBug, "cache.ts"),
      actions: { write: (app, n) => post(app, "/prices/fig", n), read: (app) => get(app, "/prices/fig") },
      model: lastPrice
    }), options),
  users: (hasBug, options) =>
    explore(() => ({
      service: run(hasBug, "users.ts"),
      actions: {
        setEmail: (app, n) => post(app, "/users/ann", `ann${n}@example.com`),
        profile: (app) => get(app, "/users/ann"),
        visit: (app) => post(app, "/visits")
      },
      verify: async (app) => {
        const email = await get(app, "/users/ann")
        if (typeof email === "string") assert.equal(await get(app, `/emails/${email}`), "ann")
      }
    }), options),
  busy: (hasBug, options) =>
    explore(() => ({
      service: run(hasBug, "busy.cjs"),
      actions: { export: (app) => app.fetch("/exports", { method: "POST" }) }
    }), options),
  tax: (hasBug, options) =>
    explore(() => ({
      service: run(hasBug, "tax.ts"),
      setup: (kv) => kv.set("rate", "0.25"),
      actions: { sell: async (app, n) => assert.equal(await post(app, `/sales/${n}`), n / 4) }
    }), options),
  rollout: (hasBug, options) =>
    explore(() => ({
      service: run(hasBug, "shop1.ts", "shop2.ts"),
      actions: { write: (app, n) => post(app, `/fig/${n}`), read: (app) => get(app, "/fig") },
      model: lastPrice
    }), options),
  webhook: (hasBug, options) =>
    explore(() => ({
      service: run(hasBug, "webhook.ts"),
      actions: {
        pay: (app, n) => post(app, `/events/${n}`).catch(() => post(app, `/events/${n}`)),
        sum: (app) => get(app, "/sum")
      },
      model: { initial: 0, pay: (sum) => [sum + 1], sum: (sum) => [sum, sum] }
    }), options),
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
        service: program(locate("charges.ts"), { env: { BANK: "fake:bank", BUG: hasBug ? "yes" : undefined }, fetch }),
        actions: { order: (app, n) => app.kv.queue("charges").add(n) }
      }
    }, options),
  sessions: (hasBug, options) =>
    explore(() => ({
      service: run(hasBug, "sessions.ts"),
      setup: (kv) => kv.set("sessions/1", "ann"),
      actions: { me: (app) => get(app, "/me/1"), logout: (app) => post(app, "/logout/1") },
      model: { initial: true, me: (isIn) => [isIn, isIn ? "ann" : null], logout: () => [false] }
    }), options),
  reminders: (hasBug, options) =>
    explore(() => {
      const added: Array<number> = []
      return {
        service: run(hasBug, "reminders1.ts", "reminders2.ts"),
        actions: {
          remind: (app, n) =>
            (app.module["reminders"] as Queue<number>).add(n, { delay: "10s" }).then(() => added.push(n))
        },
        verify: async ({ kv }) => {
          for (const n of added) assert.ok(await kv.get(`sent/${n}`), "a reminder was never sent")
        }
      }
    }, options)
}

export const correctPrograms: Record<string, (options?: ExploreOptions) => Promise<ExploreReport>> = {
  readme: (options) =>
    explore(() => ({
      service: program(new URL("../../readme/app.ts", import.meta.url)),
      actions: {
        mail: (app, n) => post(app, "/mails", { to: `ann${n}@example.com` }),
        invoice: (app) => post(app, "/invoices")
      }
    }), options),
  manyModules: exploreManyModules,
  website: (options) =>
    explore(() => ({
      service: program(locate("website.mjs")),
      actions: {
        download: async (app) => assert.match(await (await app.fetch("/website.mjs")).text(), /A correct site/),
        join: async (app, n) => {
          const user = { name: `user ${n}`, password: `password ${n}` }
          await post(app, "/users", user)
          assert.equal(await post(app, "/logins", user), true)
        }
      }
    }), options),
  login: (options) =>
    explore(() => ({
      service: program(locate("login.ts"), { env: { JWT_SECRET: "only for this test", SCRYPT_COST: "256" } }),
      actions: {
        join: async (app, n) => {
          const user = { name: `user ${n}`, password: `password ${n}` }
          await post(app, "/users", user)
          assert.equal(await post(app, "/me", { token: await post(app, "/tokens", user) }), user.name)
        }
      }
    }), options)
}
