import { DistKvClient } from "@distkv/client"
import { Effect } from "effect"
import { assert, describe, it } from "vitest"
import type { LeaseOwners } from "../../src/http/routes/Dashboard.ts"
import { chromiumFile } from "./Chromium.ts"
import {
  button,
  createToken,
  expectText,
  expectTexts,
  keyLink,
  memoryNode,
  region,
  saveDraft,
  sharedBrowser,
  signIn
} from "./Visits.ts"

describe.runIf(chromiumFile !== undefined)("the dashboard with a token", () => {
  const visit = sharedBrowser()

  it("stays within its prefixes, and keeps a draft when it is revoked", async () => {
    const { kv, run, textOf, url } = await memoryNode()
    await run(Effect.all([kv.set("app/a", "1"), kv.set("secret", "2"), kv.lock("other")]))
    const admin = await createToken(url, { name: "root", role: "admin" })
    const token = await createToken(url, { name: "app", role: "write", prefixes: ["app/", "app/b", "lock/app"] }, admin)
    const client = await run(DistKvClient.make({ endpoints: [url], token }))
    await run(client.leases.grant({ id: 26, ttl: "1 hour" }))
    await run(client.set("lock/app-job/1a", "", { lease: 26 }))
    const owners = async (secret: string) =>
      new Map(
        await (await fetch(`${url}/dashboard/leases`, { headers: { authorization: `Bearer ${secret}` } }))
          .json() as LeaseOwners
      )
    assert.deepStrictEqual([...await owners(token)], [["26", "app"]])
    assert.sameMembers([...(await owners(admin)).values()], ["app", null])
    const page = await visit(`${url}/#/keys`)
    for (const [wrong, answer] of [["dkv_wrong", "not known"], ["password", "not a token"]] as const) {
      await signIn(page, wrong)
      await expectText(page.getByRole("alert"), answer)
      assert.notMatch(await page.getByRole("alert").innerText(), /--|DISTKV_|Authorization/)
    }
    await signIn(page, ` ${token} `)
    await expectTexts(page.locator("li"), ["app/", "lock/app"])
    await page.goto(`${url}/#/locks`)
    await expectTexts(page.locator("[data-label=Name], [role=alert]"), ["app-job"])
    await expectText(region(page, "Locks"), "app-job unknown holder app 26")
    await page.goto(`${url}/#/watch`)
    await expectText(region(page, "Changes"), "live")
    await run(kv.set("app/a", "3"))
    await expectText(page.locator("tbody"), /^app\/a set/)
    await page.goto(keyLink(url, "secret"))
    await expectText(page.getByRole("alert"), "app/")

    await page.goto(keyLink(url, "app/a"))
    await button(page, "Edit").click()
    await page.getByLabel("Value").fill("draft")
    await fetch(`${url}/v1/tokens/app`, { method: "DELETE", headers: { authorization: `Bearer ${admin}` } })
    await expectText(page.locator("main"), /Sign in.*revoked/)
    assert.isNull((await owners(admin)).get("26"), "the hash of a revoked token is not shown")
    await signIn(page, admin)
    await saveDraft(page)
    assert.strictEqual(await textOf("app/a"), "draft")
  })

  it("is not needed for the page that describes the routes", async () => {
    const { url } = await memoryNode()
    await createToken(url, { name: "root", role: "admin" })
    const page = await visit(`${url}/docs`)
    await expectText(page.locator("main"), "/v1/tokens")
    assert.strictEqual((await fetch(`${url}/v1/tokens`)).status, 401)
  })

  it("offers a reader no edits, waits out its rate limit, and forgets it on signing out", async () => {
    const { kv, run, url } = await memoryNode({ rateLimit: 8 })
    await run(Effect.replicateEffect(kv.set("k", "v"), 10))
    const token = await createToken(url, { name: "viewer", role: "read" })
    const page = await visit(keyLink(url, "k"))
    await signIn(page, token)
    await page.locator(".version").nth(9).waitFor()
    assert.notMatch(await page.locator("main").innerText(), /Edit|Delete|Restore|New key/)
    await button(page, "Sign out").click()
    await page.getByLabel("Token").waitFor()
    assert.strictEqual(await page.evaluate("sessionStorage.length + localStorage.length + document.cookie.length"), 0)
  })
})
