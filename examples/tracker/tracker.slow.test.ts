import { type App, type Checks, explore, program } from "distkv/promises/testing"
import { hash } from "node:crypto"
import { expect, it } from "vitest"

const versions = ["./withoutIndexes.ts", "./main.ts"].map((file) => new URL(file, import.meta.url)) as [URL, URL]

const send = (app: App, method: string, path: string, body?: object, token = "ann") =>
  app.fetch(path, {
    method,
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    body: body === undefined ? null : JSON.stringify(body)
  })

const readPage = async (app: App, query: string) =>
  await (await send(app, "GET", `/issues?${query}`)).json() as { issues: Array<{ id: string }>; next?: string }

const [toEmail, toId, toOwner] = [
  (n: number) => `user${n % 5}@example.com`,
  (n: number) => `i${n % 5}`,
  (n: number) => n % 2 === 0 ? "ann" : "bob"
]

/** The addresses that are taken, and the owner of each issue. */
const initial: Readonly<Record<string, string | undefined>> = { i0: "ann", i1: "ann", i2: "ann" }

it("keeps addresses unique and lists complete in a rollout from a version without indexes", () =>
  explore(({ sometimes }: Checks) => {
    const tokens = new Map<string, string>()
    const fetch = (_: unknown, init?: RequestInit): Response => {
      const { to, token } = JSON.parse(init!.body as string)
      tokens.set(to, token)
      return new Response()
    }
    return {
      service: program(versions, { env: { MAIL_URL: "fake:mail" }, fetch }),
      setup: (kv) =>
        kv.setMany([
          [`sessions/${hash("sha256", "ann")}`, '"ann"'],
          ...Object.keys(initial).map((id) =>
            [`issues/${id}`, JSON.stringify({ title: id, owner: "ann", updatedAt: new Date(0) })] as const
          )
        ]),
      actions: {
        signUp: async (app, n) =>
          (await send(app, "POST", "/users", { email: toEmail(n).toUpperCase(), name: "" })).status,
        logIn: async (app, n) => {
          const { ok, status } = await send(app, "POST", "/logins", { email: toEmail(n) })
          return ok ? (await send(app, "GET", "/issues", undefined, tokens.get(toEmail(n)))).status : status
        },
        file: async (app, n) => (await send(app, "PUT", `/issues/${toId(n)}`, { title: "", owner: toOwner(n) })).status,
        assign: async (app, n) => (await send(app, "PATCH", `/issues/${toId(n)}`, { owner: toOwner(n) })).status,
        close: async (app, n) => (await send(app, "DELETE", `/issues/${toId(n)}`)).status,
        list: async (app, n) => (await readPage(app, `owner=${toOwner(n)}`)).issues.map(({ id }) => id).sort()
      },
      model: {
        initial,
        signUp: (all, n) => [{ ...all, [toEmail(n)]: "taken" }, all[toEmail(n)] ? 409 : 201],
        logIn: (all, n) => [all, all[toEmail(n)] ? 200 : 404],
        file: (all, n) => [{ ...all, [toId(n)]: toOwner(n) }, 204],
        assign: (all, n) => all[toId(n)] ? [{ ...all, [toId(n)]: toOwner(n) }, 204] : [all, 404],
        close: (all, n) => [{ ...all, [toId(n)]: undefined }, 204],
        list: (all, n) => [all, Object.keys(all).filter((id) => all[id] === toOwner(n)).sort()]
      },
      verify: async (app) => {
        const { entries } = await app.kv.collection<{ owner: string; updatedAt: string }>("issues/").list()
        const expected = entries.filter(({ value }) => value.owner === "ann")
          .sort((a, b) => Date.parse(a.value.updatedAt) - Date.parse(b.value.updatedAt)).reverse()
        const pages = [await readPage(app, "limit=2")]
        while (pages.at(-1)!.next) pages.push(await readPage(app, `limit=2&after=${pages.at(-1)!.next}`))
        expect(pages.flatMap(({ issues }) => issues.map(({ id }) => id))).toEqual(expected.map(({ key }) => key))
        sometimes(pages.length > 1, "the new version has answered with several pages")
      }
    }
  }, { seed: 1, reportDir: false }))
