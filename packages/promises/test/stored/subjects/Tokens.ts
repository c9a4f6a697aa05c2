/** Access tokens, and a lease that belongs to one. Their secrets are in keys, for the test. */
import assert from "node:assert/strict"
import { farMs, readText, type Site, type Subject } from "../Subject.ts"

const call = async ({ url }: Site, token: string | null, request: string, body?: object) => {
  const [method, path] = request.split(" ") as [string, string]
  const headers = { "content-type": "application/json", ...token !== null && { authorization: `Bearer ${token}` } }
  const reply = await fetch(url + path, { method, headers, ...body && { body: JSON.stringify(body) } })
  return { status: reply.status, text: await reply.text() }
}

const callForJson = async (...args: Parameters<typeof call>) => {
  const { status, text } = await call(...args)
  assert(status < 300, text)
  return JSON.parse(text)
}

export const subject: Subject = {
  write: async (site, part) => {
    const create = async (name: string, rights: object): Promise<string> =>
      (await callForJson(site, null, "POST /v1/tokens", { name: `${name}-${part}`, ...rights })).token
    const shop = await create("shop", { role: "write", prefixes: ["tokens/shop/"], expiresAt: "2999-01-01T00:00:00Z" })
    const other = await create("other", { role: "write" })
    const revoked = await create("revoked", { role: "admin" })
    await callForJson(site, null, `DELETE /v1/tokens/revoked-${part}`)
    const { id: lease } = await callForJson(site, shop, "POST /v1/leases", { ttl: farMs })
    await site.run(site.kv.set(`tokens/${part}`, JSON.stringify({ shop, other, revoked, lease })))
  },

  check: async (site, part) => {
    const { lease, other, revoked, shop } = JSON.parse(await readText(site, `tokens/${part}`))
    const readStatus = async (token: string, request: string): Promise<number> =>
      (await call(site, token, request)).status
    assert.partialDeepStrictEqual(await callForJson(site, shop, "GET /v1/whoami"), {
      name: `shop-${part}`,
      role: "write",
      prefixes: ["tokens/shop/"]
    })
    const readSecrets = `GET /v1/kv/tokens%2F${part}`
    const statuses = await Promise.all([other, shop, revoked].map((token) => readStatus(token, readSecrets)))
    assert.deepEqual(statuses, [200, 403, 401])
    if (site.isRestored) return
    assert.notEqual(await readStatus(other, `DELETE /v1/leases/${lease}`), 200)
    assert.equal(await readStatus(shop, `DELETE /v1/leases/${lease}`), 200)
  }
}
